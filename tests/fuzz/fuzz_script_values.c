/* fuzz_script_values.c: libFuzzer on what scripts decode: cmsgpack, cjson, struct, and patterns.
 *
 * The first byte of an input chooses one of them; a zero byte parts formats and patterns from their data. Any
 * bytes: a value or an error, no crash, no read past the end of a string (the sanitizer knows the strings of
 * the interpreter: script_heap.c). What was understood is written again, and then reads as the same.
 */
#include "script_engine.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char SCRIPT[] = "local kind, a, b = ARGV[1], ARGV[2], ARGV[3]\n"
                             "local function again(decode, encode)\n"
                             "  local ok, value = pcall(decode, a)\n"
                             "  if not ok then return end\n"
                             "  local fine, text = pcall(encode, value)\n"
                             "  if not fine then return end\n"
                             "  text = encode(decode(text)) -- without what was too deep, or too exact\n"
                             "  assert(#encode(decode(text)) == #text, 'another value')\n"
                             "end\n"
                             "if kind == '0' then again(cmsgpack.unpack, cmsgpack.pack)\n"
                             "elseif kind == '1' then again(cjson.decode, cjson.encode)\n"
                             "elseif kind == '2' then\n"
                             "  local r = {pcall(struct.unpack, a, b)}\n"
                             "  if r[1] then r[#r] = nil pcall(struct.pack, a, unpack(r, 2)) end\n"
                             "elseif kind == '3' then\n"
                             "  pcall(string.find, b, a) pcall(string.gsub, b, a, '%0%1')\n"
                             "end\n"
                             "return 1";

static void check(bool condition)
{
    if (!condition) {
        abort();
    }
}

static void call(void *context, const struct script_call *made)
{
    (void)context;
    reply_null(made->reply);
}

static enum script_verdict may_go_on(void *context, uint64_t steps)
{
    enum { STEPS_MAX = 1000 * 1000 };
    (void)context;
    return steps > STEPS_MAX ? SCRIPT_TIMED_OUT : SCRIPT_GOES_ON;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct script_engine *engine;
    if (engine == NULL) {
        engine = script_engine_create();
    }
    if (size == 0) {
        return 0;
    }
    char kind = (char)('0' + data[0] % 4);
    const uint8_t *rest = data + 1;
    const uint8_t *end = data + size;
    const uint8_t *parted = kind >= '2' && size > 1 ? memchr(rest, '\0', size - 1) : NULL;
    struct argument values[3] = {
        {.bytes = (const uint8_t *)&kind, .size = 1},
        {.bytes = rest, .size = (size_t)((parted == NULL ? end : parted) - rest)},
        {.bytes = parted == NULL ? end : parted + 1, .size = parted == NULL ? 0 : (size_t)(end - parted) - 1},
    };
    struct script_host host = {
        .call = call, .may_go_on = may_go_on, .memory_bytes_max = 64 << 20, .reply_bytes_max = 16 << 20};
    struct script_run run = {.host = &host, .values = values, .values_count = 3};
    struct argument text = {.bytes = (const uint8_t *)SCRIPT, .size = strlen(SCRIPT)};
    struct byte_buffer out = {0};
    struct reply reply = {.out = &out, .protocol = 2};
    const struct script *script = script_engine_compile(engine, &text, &host, &reply);
    check(script != NULL);
    script_engine_run(engine, script, &run, &reply);
    byte_buffer_append(&out, "", 1);
    check(strstr((const char *)byte_buffer_front(&out), "another value") == NULL);
    byte_buffer_deinit(&out);
    return 0;
}
