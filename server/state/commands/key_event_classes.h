/* key_event_classes.h: the value of notify-keyspace-events, as bits and as Redis' letters. */
#ifndef KEY_EVENT_CLASSES_H
#define KEY_EVENT_CLASSES_H

#include "resp_parser.h"

/* On-disk numbers. */
enum key_event_class {
    KEY_EVENTS_GENERIC = 1 << 0,
    KEY_EVENTS_STRING = 1 << 1,
    KEY_EVENTS_LIST = 1 << 2,
    KEY_EVENTS_SET = 1 << 3,
    KEY_EVENTS_HASH = 1 << 4,
    KEY_EVENTS_SORTED_SET = 1 << 5,
    KEY_EVENTS_EXPIRED = 1 << 6,
    KEY_EVENTS_EVICTED = 1 << 7,
    KEY_EVENTS_STREAM = 1 << 8,
    KEY_EVENTS_MODULE = 1 << 9,
    KEY_EVENTS_NEW = 1 << 10,
    KEY_EVENTS_BY_KEY = 1 << 11,  /* are sent on __keyspace@DATABASE__:KEY */
    KEY_EVENTS_BY_NAME = 1 << 12, /* are sent on __keyevent@DATABASE__:NAME */
    /* 13: reads of keys that are not there. They are in no entry, so they cause no event */
};

enum { KEY_EVENT_CLASSES_TEXT_BYTES_MAX = 16 }; /* with the zero byte at its end */

enum key_event_class key_event_class_of(char letter);
/* NULL, or what is wrong with the text. */
const char *key_event_classes_read(const struct argument *text, uint64_t *classes);
void key_event_classes_write(char *text, uint64_t classes);

#endif
