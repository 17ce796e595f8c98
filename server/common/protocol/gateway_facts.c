/* gateway_facts.c: see gateway_facts.h. */
#include "gateway_facts.h"

#include <stdio.h>
#include <string.h>

void gateway_facts_set_user(struct gateway_facts *facts, const char *user)
{
    (void)snprintf(facts->user, sizeof facts->user, "%s", strlen(user) < sizeof facts->user ? user : "");
}

void gateway_facts_add_ca(struct gateway_facts *facts, const char *fingerprint)
{
    const size_t size = strlen(facts->cas);
    if (size + 1 + GATEWAY_CA_DIGITS < sizeof facts->cas) {
        (void)snprintf(facts->cas + size, sizeof facts->cas - size, "%s%.*s", size > 0 ? "+" : "",
                       GATEWAY_CA_DIGITS, fingerprint);
    }
}
