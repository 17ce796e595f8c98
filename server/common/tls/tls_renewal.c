/* tls_renewal.c: see tls_renewal.h. */
#include "tls_renewal.h"

bool tls_renewal_load(struct tls_renewal *renewal, uint64_t stamp, char problem[TLS_PROBLEM_BYTES_MAX])
{
    const bool is_loaded = renewal->load(renewal->context, problem);
    *(is_loaded ? &renewal->loaded_stamp : &renewal->refused_stamp) = stamp;
    return is_loaded;
}

enum tls_news tls_renewal_look(struct tls_renewal *renewal, uint64_t stamp, bool is_at_once,
                               char problem[TLS_PROBLEM_BYTES_MAX])
{
    const bool is_settled = is_at_once || stamp == renewal->seen_stamp;
    const bool was_refused = stamp == renewal->refused_stamp;
    renewal->seen_stamp = stamp;
    if (!is_settled || stamp == renewal->loaded_stamp) {
        return TLS_NO_NEWS;
    }
    return tls_renewal_load(renewal, stamp, problem) ? TLS_RENEWED : was_refused ? TLS_NO_NEWS : TLS_REFUSED;
}
