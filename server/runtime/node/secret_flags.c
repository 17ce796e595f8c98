/* secret_flags.c: see secret_flags.h. */
#include "secret_flags.h"

#include "allocate.h"
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static bool is_secret(const char *flag)
{
    char name[64];
    if (strncmp(flag, "--", 2) != 0) {
        return false;
    }
    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(flag + 2, "="), flag + 2);
    return config_is_hidden(name) || strcasecmp(name, "password") == 0 || /* of a gateway */
           strcasecmp(name, "masterauth") == 0;                           /* of Redis */
}

char **secret_flags_hide(int count, char **arguments)
{
    size_t bytes = ((size_t)count + 1) * sizeof(char *);
    for (int i = 0; i < count; i++) {
        bytes += strlen(arguments[i]) + 1;
    }
    char **copy = allocate_zeroed(1, bytes);
    char *text = (char *)(copy + count + 1);
    for (int i = 0; i < count; i++) {
        copy[i] = text;
        text = stpcpy(text, arguments[i]) + 1;
    }
    for (int i = 1; i < count; i++) {
        char *equals = strchr(arguments[i], '=');
        char *value = !is_secret(copy[i]) ? NULL : equals != NULL ? equals + 1 : arguments[i + 1];
        if (value != NULL) {
            memset(value, 'x', strlen(value));
        }
    }
    return copy;
}
