/* key_event_classes.c: see key_event_classes.h. */
#include "key_event_classes.h"

#include <assert.h>
#include <string.h>

static const char LETTERS[] = "g$lshzxetdnKEm"; /* in the order of their bits */
_Static_assert(sizeof LETTERS <= KEY_EVENT_CLASSES_TEXT_BYTES_MAX, "room for all");

enum { ALL = KEY_EVENTS_NEW - 1 }; /* what A stands for */

enum key_event_class key_event_class_of(char letter)
{
    const char *found = strchr(LETTERS, letter);
    assert(found != NULL && letter != '\0');
    return (enum key_event_class)(1 << (found - LETTERS));
}

const char *key_event_classes_read(const struct argument *text, uint64_t *classes)
{
    *classes = 0;
    for (size_t i = 0; i < text->size; i++) {
        const char *letter = memchr(LETTERS, text->bytes[i], sizeof LETTERS - 1);
        if (letter == NULL && text->bytes[i] != 'A') {
            return "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.";
        }
        *classes |= letter == NULL ? ALL : UINT64_C(1) << (letter - LETTERS);
    }
    return NULL;
}

/* Redis 7.0 leaves out n behind A. Then whoever adds a letter to what it has read would lose that class. */
void key_event_classes_write(char *text, uint64_t classes)
{
    if ((classes & ALL) == ALL) {
        *text++ = 'A';
        classes &= ~(uint64_t)ALL;
    }
    for (size_t i = 0; LETTERS[i] != '\0'; i++) {
        if ((classes >> i & 1) != 0) {
            *text++ = LETTERS[i];
        }
    }
    *text = '\0';
}
