/* tls_problem.h: what OpenSSL complains of, as people say it. "It" is the other side. */
#ifndef TLS_PROBLEM_H
#define TLS_PROBLEM_H

#include <stdbool.h>

struct ssl_st;

enum { TLS_PROBLEM_BYTES_MAX = 600 };

/* Writes the problem. Always false. */
bool tls_problem_say(char problem[TLS_PROBLEM_BYTES_MAX], const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* These are constant texts. Why the last call for this session failed, by what OpenSSL has noted on this
 * thread. */
const char *tls_problem_of_session(const struct ssl_st *ssl, bool *is_plain_text);
/* The same for any other call. */
const char *tls_problem_of_call(void);
/* Why a certificate is not accepted; `result` is one of OpenSSL's X509_V_ERR_. */
const char *tls_problem_of_certificate(long result);

#endif
