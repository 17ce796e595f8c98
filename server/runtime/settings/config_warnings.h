/* config_warnings.h: settings with which a node runs, but which let in more people than most would want, or
 * probably are not what was meant. Said at each start, and by --check-config. */
#ifndef CONFIG_WARNINGS_H
#define CONFIG_WARNINGS_H

#include "config.h"

/* `event` is a name for the log, `reason` one sentence for a person. */
typedef void config_warn(void *context, const char *event, const char *reason);

/* What a running node knows beyond its settings; {0} before that. */
struct config_facts {
    bool has_password;       /* users of the cluster keep out whoever has none */
    bool has_other_password; /* the user "default" has passwords, and requirepass is none of them */
    bool lacks_caches;       /* maxmemory-policy evicts, but no database is a cache */
    bool relies_on_hints;    /* a member is reached only by member-addresses */
    unsigned gateway_lockouts;
    unsigned overridden_values;    /* a bit for each first value of which ... */
    const struct map *map;         /* ... this has stored another one */
    const struct tls_context *tls; /* in force */
    const char *certificates;      /* names of warnings about them, found before; NULL: they are read */
};

void config_find_warnings(const struct config *config, const struct config_facts *facts, config_warn *warn,
                          void *context);
/* Those of them that depend on the settings that the cluster has stored. */
void config_find_stored_warnings(const struct config *config, const struct config_facts *facts,
                                 config_warn *warn, void *context);

enum { CONFIG_WARNING_NAMES_BYTES_MAX = 400 };

/* The names of these events, each once, separated by commas; "": none. */
void config_name_warnings(const struct config *config, const struct config_facts *facts,
                          char names[CONFIG_WARNING_NAMES_BYTES_MAX]);
/* Those about certificates alone, with their exact names (config_certificates.h). It takes milliseconds, with
 * hundreds of authorities tens of them. */
void config_name_certificate_warnings(const struct config *config, const struct tls_context *in_force,
                                      char names[CONFIG_WARNING_NAMES_BYTES_MAX]);

#endif
