/* replaced_clusters.c: see replaced_clusters.h. */
#include "replaced_clusters.h"

#include <stdio.h>
#include <string.h>

enum { ID_LINE_BYTES = CLUSTER_ID_DIGITS + 1 };

static size_t count_digits(const char *text)
{
    return strspn(text, "0123456789abcdef");
}

bool replaced_clusters_have(const struct replaced_clusters *replaced, const char *id)
{
    return count_digits(id) == CLUSTER_ID_DIGITS &&
           memmem(replaced->ids, strlen(replaced->ids), id, CLUSTER_ID_DIGITS) != NULL;
}

static void add_id(struct replaced_clusters *replaced, const char *id)
{
    size_t size = strlen(replaced->ids);
    if (size + ID_LINE_BYTES >= sizeof replaced->ids) {
        size -= ID_LINE_BYTES;
        memmove(replaced->ids, replaced->ids + ID_LINE_BYTES, size);
    }
    (void)snprintf(replaced->ids + size, sizeof replaced->ids - size, "%.*s\n", CLUSTER_ID_DIGITS, id);
}

bool replaced_clusters_learn(struct replaced_clusters *replaced, const char *text, const char *mark)
{
    bool has_new = false;
    while ((text = strstr(text, mark)) != NULL && *(text += strlen(mark)) != '\0') {
        const size_t digits = count_digits(text);
        if (digits == CLUSTER_ID_DIGITS && !replaced_clusters_have(replaced, text)) {
            add_id(replaced, text);
            has_new = true;
        }
        text += digits > 0 ? digits : 1;
    }
    return has_new;
}

bool replaced_clusters_is_list(const char *text)
{
    while (count_digits(text += strspn(text, " \t\r\n")) == CLUSTER_ID_DIGITS) {
        text += CLUSTER_ID_DIGITS;
    }
    return *text == '\0';
}
