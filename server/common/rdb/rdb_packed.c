/* rdb_packed.c: see rdb_packed.h. Whatever is wrong fails the reader. */
#include "rdb_packed.h"

#include "rdb_string.h"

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
    require(packed, packing == RDB_ZIPMAP || read_little(packed, 4) == bytes.size);
    if (packing == RDB_ZIPLIST) {
        packed->last_told = read_little(packed, 4);
        packed->last_at = ZIPLIST_HEAD_BYTES;
    }
    packed->entries_told = read_little(packed, packing == RDB_ZIPMAP ? 1 : 2);
    if (packing == RDB_ZIPMAP) {
        packed->entries_told =
            packed->entries_told < ZIPLIST_LONG_SIZE ? 2 * packed->entries_told : MANY_ENTRIES;
    }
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

static struct argument read_of_zipmap(struct rdb_packed *packed)
{
    const uint64_t first = read_little(packed, 1);
    const uint64_t size = first == ZIPLIST_LONG_SIZE ? read_little(packed, 4) : first;
    const uint64_t unused = packed->entries_read % 2 == 1 ? read_little(packed, 1) : 0;
    const struct argument entry = read_text(packed, size);
    (void)read_text(packed, unused);
    require(packed, first != END);
    return entry;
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
    case RDB_ZIPMAP:
        *entry = read_of_zipmap(packed);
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

/* ---- writing a listpack ---- */

/* `head`: what follows the form, little-endian. */
static void add_entry(struct rdb_listpack *pack, uint8_t form, uint64_t head, size_t head_bytes,
                      struct argument text)
{
    uint8_t bytes[1 + sizeof head] = {form};
    storage_put_u64(bytes + 1, head);
    byte_buffer_append(&pack->entries, bytes, 1 + head_bytes);
    byte_buffer_append(&pack->entries, text.bytes, text.size);
    const uint64_t size = 1 + head_bytes + text.size;
    size_t count = 1; /* see read_of_listpack() */
    while (size >= 0x80 && (size + 1) >> 7 * count != 0) {
        count++;
    }
    for (size_t i = 0; i < count; i++) {
        bytes[i] = (uint8_t)((size >> 7 * (count - 1 - i) & 0x7f) | (i > 0 ? 0x80 : 0));
    }
    byte_buffer_append(&pack->entries, bytes, count);
    pack->count++;
}

void rdb_listpack_add_string(struct rdb_listpack *pack, struct argument text)
{
    if (text.size < 1 << 6) {
        add_entry(pack, (uint8_t)(0x80 | text.size), 0, 0, text);
    } else if (text.size < 1 << 12) {
        add_entry(pack, (uint8_t)(0xe0 | text.size >> 8), text.size, 1, text);
    } else {
        add_entry(pack, 0xf0, text.size, 4, text);
    }
}

void rdb_listpack_add_number(struct rdb_listpack *pack, uint64_t number)
{
    const uint64_t magnitude = number > INT64_MAX ? ~number : number;
    const size_t count = number < 0x80 ? 0 : magnitude <= INT16_MAX ? 2 : magnitude <= INT32_MAX ? 4 : 8;
    add_entry(pack,
              (uint8_t)(count == 0   ? number
                        : count == 2 ? 0xf1
                        : count == 4 ? 0xf3
                                     : 0xf4),
              number, count, (struct argument){0});
}

void rdb_listpack_end(struct rdb_listpack *pack, struct byte_buffer *to)
{
    uint8_t head[4 + 2];
    const size_t size = sizeof head + byte_buffer_size(&pack->entries) + 1;
    storage_put_u32(head, (uint32_t)size);
    storage_put_u16(head + 4, pack->count < MANY_ENTRIES ? (uint16_t)pack->count : MANY_ENTRIES);
    rdb_length_write(to, size);
    byte_buffer_append(to, head, sizeof head);
    byte_buffer_move(to, &pack->entries);
    byte_buffer_append(to, &(uint8_t){END}, 1);
    byte_buffer_deinit(&pack->entries);
}
