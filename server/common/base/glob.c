/* glob.c: see glob.h.
 *
 * Nearly all patterns are compared in the plain way, byte by byte. Behind a star, that may look at the rest
 * of the pattern again for each byte of the text: for a second, if both are long and repeat themselves. So
 * there is a limit of steps. Beyond it the text is read once for every 64 places in the pattern: a bit for
 * each place says whether all before it matches what was read so far.
 */
#include "glob.h"

#include "allocate.h"

#include <stdlib.h>

struct glob {
    const uint8_t *at;
    const uint8_t *end;
    bool ignore_case;
    uint64_t steps;
};

/* ---- one element of a pattern ---- */

static uint8_t fold(const struct glob *glob, uint8_t byte)
{
    return glob->ignore_case && byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte + ('a' - 'A')) : byte;
}

/* Behind '['. Steps over the class, also over one that is not closed; returns whether `byte` is in it. */
static bool match_class(struct glob *glob, uint8_t byte)
{
    bool negated = glob->at < glob->end && *glob->at == '^';
    if (negated) {
        glob->at++;
    }
    bool found = false;
    while (glob->at < glob->end && *glob->at != ']') {
        const uint8_t *at = glob->at;
        size_t rest = (size_t)(glob->end - at);
        uint8_t low = at[0];
        uint8_t high = low;
        glob->at += 1;
        if (at[0] == '\\' && rest >= 2) {
            low = high = at[1];
            glob->at += 1;
        } else if (rest >= 3 && at[1] == '-') {
            high = at[2];
            glob->at += 2;
        }
        low = fold(glob, low);
        high = fold(glob, high);
        if (low > high) {
            uint8_t swap = low;
            low = high;
            high = swap;
        }
        found = found || (byte >= low && byte <= high);
    }
    if (glob->at < glob->end) {
        glob->at++;
    }
    return found != negated;
}

/* Steps over one element of the pattern that stands for one byte (so not '*'), and says whether it is this
 * one. */
static bool match_byte(struct glob *glob, uint8_t byte)
{
    uint8_t folded = fold(glob, byte);
    const uint8_t *begin = glob->at;
    uint8_t element = *glob->at++;
    bool found;
    glob->steps++;
    switch (element) {
    case '?':
        return true;
    case '[':
        found = match_class(glob, folded);
        glob->steps += (uint64_t)(glob->at - begin);
        return found;
    case '\\':
        if (glob->at < glob->end) {
            element = *glob->at++;
        }
        return fold(glob, element) == folded;
    default:
        return fold(glob, element) == folded;
    }
}

/* ---- the plain way ---- */

enum answer { DIFFERS, MATCHES, TAKES_LONG };

static enum answer match_plainly(struct glob *glob, const uint8_t *bytes, size_t size, uint64_t steps_max)
{
    /* The pattern behind the last star, and the first byte that this star does not cover. */
    const uint8_t *after_star = NULL;
    size_t star_end = 0;
    size_t i = 0;
    while (i < size) {
        if (glob->at < glob->end && *glob->at == '*') {
            after_star = ++glob->at;
            star_end = i;
            continue;
        }
        if (glob->at < glob->end && match_byte(glob, bytes[i])) {
            i++;
            continue;
        }
        if (after_star == NULL) {
            return DIFFERS;
        }
        if (glob->steps > steps_max) {
            return TAKES_LONG;
        }
        /* The last star takes one byte more. Earlier stars need no second try: what lies between two stars
         * was found as far left as it can be. */
        glob->at = after_star;
        i = ++star_end;
    }
    while (glob->at < glob->end && *glob->at == '*') {
        glob->at++;
    }
    return glob->at == glob->end ? MATCHES : DIFFERS;
}

/* ---- 64 places at a time ---- */

enum { PLACES = 64 };

/* Places in the pattern that follow each other; bit n is for the n-th. */
struct places {
    uint64_t stars;      /* there is a star */
    uint64_t takes[256]; /* the element there stands for this byte */
    int end;             /* the pattern's end is there; PLACES: it is further on */
};

static void read_places(struct glob *glob, struct places *places)
{
    *places = (struct places){.end = PLACES};
    for (int n = 0; n < PLACES; n++) {
        const uint64_t bit = UINT64_C(1) << n;
        for (; glob->at < glob->end && *glob->at == '*'; glob->at++) {
            places->stars |= bit;
        }
        if (glob->at == glob->end) {
            places->end = n;
            return;
        }
        const uint8_t *element = glob->at;
        for (int byte = 0; byte <= UINT8_MAX; byte++) {
            glob->at = element;
            places->takes[byte] |= match_byte(glob, (uint8_t)byte) ? bit : 0;
        }
    }
}

/* Reads the text, and returns which places were reached at its end. `reached` has a bit for each byte of it:
 * behind that byte, the first of these places was reached. Then it has those of the next places. */
static uint64_t walk_places(const struct places *places, uint64_t now, const uint8_t *bytes, size_t size,
                            uint64_t *reached)
{
    for (size_t begin = 0; begin < size; begin += 64) {
        const size_t count = size - begin < 64 ? size - begin : 64;
        const uint64_t arrivals = reached[begin / 64];
        uint64_t departures = 0;
        for (size_t i = 0; i < count; i++) {
            const uint64_t taken = now & places->takes[bytes[begin + i]];
            now = (now & places->stars) | taken << 1 | (arrivals >> i & 1);
            departures |= taken >> (PLACES - 1) << i;
        }
        reached[begin / 64] = departures;
    }
    return now;
}

static bool match_places(struct glob *glob, const uint8_t *bytes, size_t size)
{
    struct places places;
    uint64_t now = 1, at_end; /* the pattern's beginning is reached before the first byte */
    uint64_t *reached = allocate_zeroed(size / 64 + 1, sizeof *reached);
    do {
        read_places(glob, &places);
        at_end = walk_places(&places, now, bytes, size, reached);
        now = 0;
        glob->steps += size;
    } while (places.end == PLACES);
    free(reached);
    return (at_end >> places.end & 1) != 0;
}

/* ---- both ---- */

bool glob_match_counted(const uint8_t *pattern, size_t pattern_size, const uint8_t *bytes, size_t size,
                        bool ignore_case, uint64_t *steps)
{
    /* As many as it takes to read the pattern in the other way, and some for each byte. */
    const uint64_t plain_steps_max = 256 * (uint64_t)pattern_size + 4 * (uint64_t)size;
    struct glob glob = {.at = pattern, .end = pattern + pattern_size, .ignore_case = ignore_case};
    if (size == 0) {
        return pattern_size == 0 || (pattern_size == 1 && *pattern == '*'); /* not two stars, as in Redis */
    }
    enum answer answer = match_plainly(&glob, bytes, size, plain_steps_max);
    if (answer == TAKES_LONG) {
        glob.at = pattern;
        answer = match_places(&glob, bytes, size) ? MATCHES : DIFFERS;
    }
    *steps += glob.steps;
    return answer == MATCHES;
}

bool glob_match(const uint8_t *pattern, size_t pattern_size, const uint8_t *bytes, size_t size,
                bool ignore_case)
{
    uint64_t steps = 0;
    return glob_match_counted(pattern, pattern_size, bytes, size, ignore_case, &steps);
}
