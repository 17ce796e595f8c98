/* tls_users.h: the users that a client's certificate names. */
#ifndef TLS_USERS_H
#define TLS_USERS_H

#include "tls_context.h"

enum { TLS_USERS_BYTES_MAX = 2048 };

/* Writes the names in their order, each with a blank behind it. It leaves out those with a blank or a zero
 * byte, which no user has, and those that do not fit. */
void tls_users_write(const struct x509_st *certificate, enum tls_user_field field,
                     char to[TLS_USERS_BYTES_MAX]);

#endif
