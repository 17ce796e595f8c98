/* test_time_text.c: moments as people type them. */
#include "time_text.h"
#include "unit_test.h"

#include <stdlib.h>
#include <time.h>

TEST(test_times_are_read_with_their_zones)
{
    static const char *const cases[][2] = {
        {"2026-12-28T17:42:38Z", "2026-12-28T17:42:38.000Z"},
        {" 2026-12-28t17:42:38.25z\r\n", "2026-12-28T17:42:38.250Z"},
        {"2026-12-28 17:42:38,123999 UTC", "2026-12-28T17:42:38.123Z"},
        {"2026-12-28 00:10 +05:30", "2026-12-27T18:40:00.000Z"},
        {"2026-12-28T17:42:38-0800", "2026-12-29T01:42:38.000Z"},
        {"2026-12-28 17:42", "2026-12-28T16:42:00.000Z"},
        {"2026-07-01 17:42", "2026-07-01T15:42:00.000Z"},
        {"2026-12-28 10:00 CET", "2026-12-28T09:00:00.000Z"},
        {"2026-10-25 02:30 CEST", "2026-10-25T00:30:00.000Z"},
        {"2026-12-28 17:42:38 GMT", "2026-12-28T17:42:38.000Z"},
        {"1798479758", "2026-12-28T17:42:38.000Z"},
        {"@1798479758.25\n", "2026-12-28T17:42:38.250Z"},
        {"1798479758250", "2026-12-28T17:42:38.250Z"},
        {"Mon Dec 28 17:42:38 UTC 2026", "2026-12-28T17:42:38.000Z"},
        {"Wed Jul  1 05:42:38 PM CEST 2026", "2026-07-01T15:42:38.000Z"},
        {"Mon 28 Dec 2026 12:42:38 AM UTC", "2026-12-28T00:42:38.000Z"},
        {"Mon 28 Dec 17:42:38 GMT 2026", "2026-12-28T17:42:38.000Z"},
        {"Mon Dec 28 17:42:38 +03 2026", "2026-12-28T14:42:38.000Z"},
        {"Mon, 28 Dec 2026 17:42:38 +0100", "2026-12-28T16:42:38.000Z"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char text[TIME_TEXT_BYTES];
        uint64_t ms;
        assert_true(time_text_read(cases[i][0], &ms));
        assert_string_equal(time_text_milliseconds(ms, text), cases[i][1]);
    }
}

TEST(test_what_names_no_moment_is_refused)
{
    static const char *const cases[] = {"",
                                        "2026-12-28",
                                        "2026-12-28 17",
                                        "2026-02-30 10:00Z",
                                        "26-12-28 10:00",
                                        "2026-12-28 24:00",
                                        "2026-12-28 10:00:",
                                        "2026-12-28 10:00 CST",
                                        "2026-12-28 10:00 CEST",
                                        "2026-10-25 02:30",
                                        "2026-12-28 13:00 PM",
                                        "Mon Dec 28 17:42:38",
                                        "2026-12-28 10:00Zx",
                                        "2026-12-28 10:00+",
                                        "48213",
                                        "2026-03-29 02:30"}; /* summer time skips it */
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uint64_t ms;
        assert_false(time_text_read(cases[i], &ms));
    }
}

BEFORE_TESTS()
{
    (void)setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();
}
