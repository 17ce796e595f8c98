/* config_internal.h: what the config_*.c files share. */
#ifndef CONFIG_INTERNAL_H
#define CONFIG_INTERNAL_H

#include "config.h"

enum setting_type {
    SETTING_NUMBER,
    SETTING_LIMIT,    /* a number, or -1 for none, stored as CONFIG_NO_LIMIT */
    SETTING_SIGNED,   /* a number from -max to max, stored as its two's complement */
    SETTING_DURATION, /* stored in ms */
    SETTING_SIZE,     /* stored in bytes */
    SETTING_BYTES,    /* a size that is shown as a number, for clients of Redis read it */
    SETTING_TEXT,
    SETTING_LIST,   /* text; repeated, the values are joined with commas */
    SETTING_PATH,   /* text */
    SETTING_SECRET, /* text, to the last byte as it was given; not shown */
    SETTING_CHOICE, /* stored as the place in `choices` */
};

#define CONFIG_NO_LIMIT UINT64_MAX

struct setting {
    const char *group;
    const char *name;   /* as a flag, without the dashes */
    bool is_changeable; /* by CONFIG SET, and when the settings are read again */
    enum setting_type type;
    size_t offset;            /* in struct config: uint64_t, or char * for text */
    const char *default_text; /* of a number, "" means that it is not set: then it is 0 */
    uint64_t min, max;
    const char *const *choices; /* ends with NULL; of a number: the word for 0, which is below `min` */
    const char *placeholder;    /* for the help */
    const char *help;
};

/* The settings of a node, or of a gateway. */
struct setting_table {
    const struct setting *rows;
    size_t count;
    const char *program; /* "kvd" */
    const char *prefix;  /* of its environment variables */
};
extern const struct setting_table CONFIG_NODE_TABLE;
#define CONFIG_GATEWAY_PREFIX "KVD_GATEWAY_"

static inline const struct setting_table *config_table_of(const struct config *config)
{
    return config->table != NULL ? config->table : &CONFIG_NODE_TABLE;
}

/* A number is read and written as a uint64_t, so a narrower field does not compile. */
#define AT(field)                                                                                            \
    (offsetof(struct config, field) + 0 * sizeof(char[sizeof(((struct config *)NULL)->field) >= 8 ? 1 : -1]))

/* For rows of both tables. */
extern const char *const yes_choices[], *const tls_auth_clients_choices[], *const log_level_choices[],
                                                                               *const log_format_choices[];

/* Settings of a group stand together. */
extern const struct setting config_settings[];
extern const size_t config_settings_count;

/* What is no setting, though it is written like one on the command line. */
struct config_flag {
    const char *name;
    const char *placeholder; /* NULL: it takes no value */
    enum config_request request;
    const char *help; /* NULL: not shown */
};
extern const struct config_flag config_flags[];
extern const size_t config_flags_count;

/* Also by an old name (encoding_settings.h). */
const struct setting *config_find_setting(const char *name);
const struct setting *config_find_in(const struct setting_table *table, const char *name);
/* The setting whose name is nearest to `name`, or NULL if none is near. */
const struct setting *config_nearest_setting(const struct setting_table *table, const char *name);
/* The setting that Redis calls so, or NULL. *value becomes kvd's word for it. */
const struct setting *config_translate(const char *name, const char **value);
/* It is a setting of Redis, and none of kvd (config_redis.c). */
bool config_is_of_redis(const char *name);
/* Of such a name: it is passed over, or an error says what stands in its place. */
void config_take_of_redis(struct config *config, struct config_errors *errors, const char *origin,
                          const char *name, const char *value);
/* `written` follows the name in a line of a file, and kvd reads `value` there. True: it is a password, and
 * Redis or Valkey would read another one. */
bool config_redis_reads_other_password(const struct setting *setting, const char *written, const char *value);
/* One sentence, with as many of config->passed_over as fit. */
void config_say_passed_over(const struct config *config, char *to, size_t to_bytes);
/* "KVD_ELECTION_TIMEOUT" in `to`. */
void config_environment_name(const struct setting_table *table, const struct setting *setting, char *to,
                             size_t to_bytes);

static inline uint64_t *config_number(struct config *config, const struct setting *setting)
{
    return (uint64_t *)(void *)((char *)config + setting->offset);
}

static inline char **config_text(struct config *config, const struct setting *setting)
{
    return (char **)(void *)((char *)config + setting->offset);
}

static inline bool config_is_text(const struct setting *setting)
{
    return setting->type == SETTING_TEXT || setting->type == SETTING_LIST || setting->type == SETTING_PATH ||
           setting->type == SETTING_SECRET;
}

/* Each setting with its help. */
void config_print_settings(const struct config *defaults, FILE *to);

/* ---- values ---- */

enum { CONFIG_VALUE_BYTES_MAX = 64 };

/* "500ms", "1.5s", "2 minutes"; a bare number is milliseconds. */
bool config_parse_duration(const char *text, uint64_t *ms);
/* "64MiB", "1.5 GB", "1Gi"; a bare number is bytes; all units are powers of 1024. So are k, m and g, which
 * get here only in values that a cluster has stored. */
bool config_parse_size(const char *text, uint64_t *bytes);
struct config_readings {
    uint64_t in_thousands, in_1024s;
};
/* The value is a size in k, m or g, which Redis counts in thousands. */
bool config_has_short_unit(const struct setting *setting, const char *text, struct config_readings *readings);
bool config_parse_number(const char *text, uint64_t *number);
void config_format_duration(uint64_t ms, char to[CONFIG_VALUE_BYTES_MAX]);
void config_format_size(uint64_t bytes, char to[CONFIG_VALUE_BYTES_MAX]);
/* A value of this setting's numeric type, as one would write it. */
void config_format_value(const struct setting *setting, uint64_t value, char to[CONFIG_VALUE_BYTES_MAX]);
/* Sets one value. False: `problem` says why ("is not a duration such as 500ms or 5s"). */
bool config_set(struct config *config, const struct setting *setting, const char *text, char *problem,
                size_t problem_bytes);

/* A list in the form that its readers know (config_list.c); free() it. */
char *config_clean_list(const struct setting *setting, const char *value);

/* "host:port", "[::1]:port", ":port" and "*:port" (host ""). `port_min` 0 or 1. */
bool config_parse_address(const char *text, size_t size, char *host, uint16_t *port, uint16_t port_min);

/* Quotes or blanks at an end, or "${PASSWORD}", may not be meant as a part of it. */
bool config_password_is_odd(const char *text);

/* ---- errors, and the second half ---- */

void config_error_add(struct config_errors *errors, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Says where the setting was given, too. */
void config_complain(const struct config *config, struct config_errors *errors, const char *name,
                     const char *format, ...) __attribute__((format(printf, 4, 5)));
/* The next part of a comma separated list; *list moves behind it. Empty parts are passed over. */
bool config_next_part(const char **list, const char **part, size_t *size);
/* It stands for every address of this machine. */
bool config_host_is_any(const char *host);
/* Only this machine reaches it. No name but "localhost" is looked up. */
bool config_host_is_loopback(const char *host);
/* Strangers who reach the port of the bus do not get in. */
bool config_bus_is_protected(const struct config *config);
/* Clients from other machines need a password, or are not served. */
bool config_refuses_strangers(const struct config *config);
/* The first half of config_read(): values as they are written, and what is wrong with each alone. True: there
 * is a second half for this request. */
bool config_read_values(struct config *config, const struct setting_table *table, int arguments_count,
                        char *const *arguments, char *const *environment, enum config_request *request,
                        struct config_errors *errors);
/* After all values are set: lists are taken apart, the secret is read, values are checked against each other.
 */
void config_finish(struct config *config, struct config_errors *errors);
/* Parts of it: which id this node has, before and after its own address is known (config_id.c). */
void config_choose_id(struct config *config, struct config_errors *errors);
void config_note_address(struct config *config);
/* ... the listeners of clients; certificates and keys, if they are used. A node starts with those
 * that others refuse, and warns; it does not change to them: `must_be_accepted`. */
void config_finish_listeners(struct config *config, struct config_errors *errors);
void config_check_tls(const struct config *config, bool must_be_accepted, struct config_errors *errors);
/* The part of it that holds values against each other. */
void config_check_values(const struct config *config, struct config_errors *errors);
/* A first value that is text. CONFIG SET has the rules for it: it may be empty, and $ names no variable. */
bool config_is_first_text(const struct setting *setting);
void config_check_first_values(const struct config *config, struct config_errors *errors);
/* Those that the settings name. NULL: *secrets is complete. Else the setting that is wrong; `problem` says
 * how. */
const char *config_read_secrets(const struct config *config, struct bus_secrets *secrets, char *problem,
                                size_t problem_bytes) __attribute__((warn_unused_result));
/* No password stays in clear text. */
void config_finish_password(struct config *config);
/* Notes what the settings that cannot be changed are, as they were read. */
void config_note_started(struct config *config);
/* The first of them, as one line. True: there is none. Frees them. */
bool config_say_errors(struct config_errors *errors, char *problem, size_t problem_bytes);

/* ---- defaults that depend on the machine; what somebody has set stays ---- */

/* All of them. */
void config_fit_machine(struct config *config);
/* Where there is little memory, buffers are smaller. */
bool config_is_set(const struct config *config, const char *name);
/* So much at most, if nobody has set it. */
void config_fit_size(struct config *config, const char *name, uint64_t most);
void config_fit_memory(struct config *config, uint64_t memory_bytes);
/* Where there are several processors, threads serve clients' sockets. */
void config_fit_processors(struct config *config, uint64_t processors);

char *config_copy_text(const char *text);

#endif
