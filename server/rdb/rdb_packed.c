/* rdb_packed.c: see rdb_packed.h. Whatever is wrong fails the reader. */
#include "rdb_packed.h"

enum { END = 255, ZIPLIST_HEAD_BYTES = 10, ZIPLIST_LONG_SIZE = 254, MANY_ENTRIES = UINT16_MAX };

static void require(struct rdb_packed *packed, bool holds)
{
    packed->reader.failed = packed->reader.failed || !holds;
}

static uint64_t read_little(struct rdb_packed *packed, size_t count)
{
    const uint8_t *bytes = storage_read_bytes(&packed->reader, count);
    uint64_t number = 0;
    for (size_t i = 0; bytes != NULL && i < count; i++) {
        number |= (uint64_t)bytes[i] << (8 * i);
    }
    return number;
}

/* The highest of so many bits is the sign. */
static int64_t with_sign(uint64_t number, size_t bits)
{
    assert(bits >= 1 && bits <= 64);
    const uint64_t sign = UINT64_C(1) << (bits - 1);
    return (int64_t)((number ^ sign) - sign);
}

static struct argument as_digits(struct rdb_packed *packed, int64_t number)
{
    packed->number = number;
    return (struct argument){(const uint8_t *)packed->text, number_write_int64(packed->text, number)};
}

static struct argument read_number(struct rdb_packed *packed, size_t count)
{
    return as_digits(packed, with_sign(read_little(packed, count), 8 * count));
}

static struct argument read_text(struct rdb_packed *packed, size_t size)
{
    return (struct argument){storage_read_bytes(&packed->reader, size), size};
}

void rdb_packed_begin(struct rdb_packed *packed, enum rdb_packing packing, struct argument bytes)
{
    *packed = (struct rdb_packed){.packing = packing, .reader = storage_reader_init(bytes.bytes, bytes.size)};
    if (packing == RDB_INTSET) {
        packed->width = read_little(packed, 4);
        packed->entries_told = read_little(packed, 4);
        require(packed, packed->width == 2 || packed->width == 4 || packed->width == 8);
        return;
    }
    require(packed, read_little(packed, 4) == bytes.size);
    if (packing == RDB_ZIPLIST) {
        packed->last_told = read_little(packed, 4);
        packed->last_at = ZIPLIST_HEAD_BYTES;
    }
    packed->entries_told = read_little(packed, 2);
    require(packed, packed->reader.offset < bytes.size && bytes.bytes[bytes.size - 1] == END);
    packed->reader.size -= packed->reader.failed ? 0 : 1;
}

static struct argument read_of_intset(struct rdb_packed *packed)
{
    const int64_t before = packed->number;
    const struct argument entry = read_number(packed, packed->width);
    require(packed, packed->entries_read == 0 || packed->number > before);
    return entry;
}

static struct argument read_of_ziplist(struct rdb_packed *packed)
{
    const size_t at = packed->reader.offset;
    const uint64_t first = read_little(packed, 1);
    const uint64_t before = first == ZIPLIST_LONG_SIZE ? read_little(packed, 4) : first;
    require(packed, first != END && before == at - packed->last_at);
    packed->last_at = at;
    const uint64_t form = read_little(packed, 1);
    if (form < 0x80) {
        return read_text(packed, form < 0x40 ? form : (form & 0x3f) << 8 | read_little(packed, 1));
    }
    if (form < 0xc0) {
        return read_text(packed, __builtin_bswap32((uint32_t)read_little(packed, 4)));
    }
    if (form >= 0xf1 && form <= 0xfd) {
        return as_digits(packed, (int64_t)form - 0xf1);
    }
    const size_t count = form == 0xc0 ? 2 : form == 0xd0 ? 4 : form == 0xe0 ? 8 : form == 0xf0 ? 3 : 1;
    require(packed, count > 1 || form == 0xfe);
    return read_number(packed, count);
}

static struct argument read_listpack_value(struct rdb_packed *packed)
{
    const uint64_t form = read_little(packed, 1);
    if (form < 0x80) {
        return as_digits(packed, (int64_t)form);
    }
    if (form < 0xc0) {
        return read_text(packed, form & 0x3f);
    }
    if (form < 0xe0) {
        return as_digits(packed, with_sign((form & 0x1f) << 8 | read_little(packed, 1), 13));
    }
    if (form <= 0xf0) {
        return read_text(packed,
                         form == 0xf0 ? read_little(packed, 4) : (form & 0x0f) << 8 | read_little(packed, 1));
    }
    require(packed, form <= 0xf4);
    return read_number(packed, form < 0xf4 ? form - 0xf1 + 2 : 8);
}

static struct argument read_of_listpack(struct rdb_packed *packed)
{
    const size_t at = packed->reader.offset;
    const struct argument entry = read_listpack_value(packed);
    const uint64_t size = packed->reader.offset - at;
    /* Seven bits in each byte, the highest first. Redis takes a byte more for 2^14 - 1, 2^21 - 1 and
     * 2^28 - 1, so the bytes say how many they are: all but the first have their eighth bit. */
    uint64_t told = read_little(packed, 1);
    require(packed, told < 0x80);
    for (size_t count = 1; told < size && count < 5; count++) {
        const uint64_t next = read_little(packed, 1);
        require(packed, next >= 0x80);
        told = told << 7 | (next & 0x7f);
    }
    require(packed, told == size);
    return entry;
}

bool rdb_packed_next(struct rdb_packed *packed, struct argument *entry)
{
    if (packed->reader.failed || packed->reader.offset == packed->reader.size) {
        return false;
    }
    switch (packed->packing) {
    case RDB_INTSET:
        *entry = read_of_intset(packed);
        break;
    case RDB_ZIPLIST:
        *entry = read_of_ziplist(packed);
        break;
    case RDB_LISTPACK:
        *entry = read_of_listpack(packed);
        break;
    }
    packed->entries_read++;
    return !packed->reader.failed;
}

bool rdb_packed_ended_well(const struct rdb_packed *packed)
{
    const bool is_counted = packed->packing == RDB_INTSET || packed->entries_told != MANY_ENTRIES;
    return storage_reader_ended_well(&packed->reader) && packed->last_at == packed->last_told &&
           (!is_counted || packed->entries_read == packed->entries_told);
}
