/* tls_certificates.h: certificates for tests, made when they are needed. */
#ifndef TLS_CERTIFICATES_H
#define TLS_CERTIFICATES_H

#include "tls_context.h"

struct certificate_order {
    const char *name;        /* NAME.crt and NAME.key are written into the folder */
    const char *authority;   /* the name of another one; NULL: it signs itself, and may sign others */
    int first_day, last_day; /* from today; both 0: it is good now */
    const char *key_pass;    /* NULL: the key is not encrypted */
    bool may_sign;           /* others, although it does not sign itself */
    const char *usage;       /* "clientAuth"; NULL: any */
};
void tls_certificates_make(const char *folder, const struct certificate_order *order);

/* "ca", and by it "node". */
void tls_certificates_make_usual(const char *folder);
/* A context that shows NAME and believes AUTHORITY, a name as well. */
struct tls_context *tls_certificates_context(const char *folder, const char *name, const char *authority,
                                             enum tls_clients clients);
/* With nothing set. */
struct tls_options tls_certificates_no_options(void);

#endif
