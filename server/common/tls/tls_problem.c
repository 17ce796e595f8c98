/* tls_problem.c: see tls_problem.h. */
#include "tls_problem.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

struct sentence {
    int code;
    const char *text;
};

static const struct sentence session_sentences[] = {
    {SSL_R_WRONG_VERSION_NUMBER, "it does not speak TLS"},
    {SSL_R_HTTP_REQUEST, "it speaks HTTP, not TLS"},
    {SSL_R_HTTPS_PROXY_REQUEST, "it speaks HTTP, not TLS"},
    {SSL_R_UNSUPPORTED_PROTOCOL, "there is no version of TLS that both sides allow"},
    {SSL_R_TLSV1_ALERT_PROTOCOL_VERSION, "there is no version of TLS that both sides allow"},
    {SSL_R_NO_SHARED_CIPHER, "there is no cipher that both sides allow"},
    {SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE, "it showed no certificate"},
    {SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED, "it wants a certificate, and got none"},
    {SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE,
     "it refuses: there is no cipher that both sides allow, or it wants a certificate"},
    {SSL_R_TLSV1_ALERT_UNKNOWN_CA, "it does not know the authority that signed our certificate"},
    {SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED, "it says that our certificate has expired"},
    {SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED, "it says that our certificate was revoked"},
    {SSL_R_SSLV3_ALERT_BAD_CERTIFICATE, "it does not accept our certificate"},
    {SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN, "it does not accept our certificate"},
    {SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE, "it does not accept our certificate for this use"},
    {SSL_R_DECRYPTION_FAILED_OR_BAD_RECORD_MAC, "what it sent was changed on the way"},
    {SSL_R_SSLV3_ALERT_BAD_RECORD_MAC, "it says that our bytes were changed on the way"},
};

static const struct sentence certificate_sentences[] = {
    {X509_V_ERR_CERT_HAS_EXPIRED, "its certificate, or that of its authority, has expired"},
    {X509_V_ERR_CERT_NOT_YET_VALID, "its certificate does not count yet; the clock of one side may be wrong"},
    {X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT,
     "its certificate is signed by an authority that is not known here"},
    {X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY,
     "its certificate is signed by an authority that is not known here"},
    {X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE,
     "its certificate is signed by an authority that is not known here"},
    {X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN,
     "its certificate is signed by an authority that is not known here"},
    {X509_V_ERR_CERT_SIGNATURE_FAILURE,
     "its certificate is signed by another authority with the name of a known one"},
    {X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT, "its certificate is signed by itself, and not known here"},
    {X509_V_ERR_INVALID_PURPOSE, "its certificate is made for another use (extended key usage)"},
    {X509_V_ERR_CERT_REVOKED, "its certificate was revoked"},
};

static const char *find(const struct sentence *sentences, size_t count, int code)
{
    for (size_t i = 0; i < count; i++) {
        if (sentences[i].code == code) {
            return sentences[i].text;
        }
    }
    return NULL;
}

#define FIND(sentences, code) find(sentences, sizeof(sentences) / sizeof *(sentences), code)

static const char *text_of(unsigned long error)
{
    const char *text = ERR_reason_error_string(error);
    return text != NULL ? text : "OpenSSL does not say why";
}

bool tls_problem_say(char problem[TLS_PROBLEM_BYTES_MAX], const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(problem, TLS_PROBLEM_BYTES_MAX, format, arguments);
    va_end(arguments);
    return false;
}

const char *tls_problem_of_certificate(long result)
{
    const char *text = FIND(certificate_sentences, (int)result);
    return text != NULL ? text : X509_verify_cert_error_string(result);
}

const char *tls_problem_of_call(void)
{
    const unsigned long error = ERR_peek_error();
    ERR_clear_error();
    return text_of(error);
}

const char *tls_problem_of_session(const struct ssl_st *ssl, bool *is_plain_text)
{
    const unsigned long error = ERR_peek_error(); /* the first is the cause */
    const int reason = ERR_GET_LIB(error) == ERR_LIB_SSL ? ERR_GET_REASON(error) : 0;
    ERR_clear_error();
    *is_plain_text = reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_HTTP_REQUEST ||
                     reason == SSL_R_HTTPS_PROXY_REQUEST;
    if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED) {
        return tls_problem_of_certificate(SSL_get_verify_result(ssl));
    }
    const char *text = FIND(session_sentences, reason);
    return text != NULL ? text : text_of(error);
}
