/* mock_module.c: a module for redis-server that stands in for RedisJSON and RedisBloom as a source.
 *
 * It loads and saves their values without looking into them. Its writes only go to the replicas, but for
 * JSON.SET of the root. MOCK.COPY TO FROM changes a key without a notification, as RedisBloom does.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

static int (*find_function)(const char *name, void *function);

static void *function_named(const char *name)
{
    void *function = NULL;
    (void)find_function(name, &function);
    return function;
}

#define CALL(result, name, ...) ((result(*)())function_named("RedisModule_" #name))(__VA_ARGS__)

enum { FIELDS_MAX = 100, FOR_WRITING = 3 };

/* Values are shared, and never freed. */
struct value {
    char kinds[FIELDS_MAX]; /* integer, double or string */
    struct {
        uint64_t integer;
        double real;
        void *string;
    } fields[FIELDS_MAX];
};

static void *document_type;

static void load_fields(void *file, struct value *value, const char *kinds)
{
    for (size_t i = strlen(value->kinds); *kinds != '\0' && i + 1 < FIELDS_MAX; i++, kinds++) {
        value->kinds[i] = *kinds;
        value->fields[i].integer = *kinds == 'i' ? CALL(uint64_t, LoadUnsigned, file) : 0;
        value->fields[i].real = *kinds == 'd' ? CALL(double, LoadDouble, file) : 0;
        value->fields[i].string = *kinds == 's' ? CALL(void *, LoadString, file) : NULL;
    }
}

static void *load(void *file, int version)
{
    struct value *value = calloc(1, sizeof *value);
    load_fields(file, value, version == 3 ? "s" : "iiii");
    for (uint64_t i = 0; i < value->fields[1].integer; i++) {
        load_fields(file, value, "ididiisi");
    }
    return value;
}

static void save(void *file, const struct value *value)
{
    for (size_t i = 0; value->kinds[i] != '\0'; i++) {
        if (value->kinds[i] == 'i') {
            CALL(void, SaveUnsigned, file, value->fields[i].integer);
        } else if (value->kinds[i] == 'd') {
            CALL(void, SaveDouble, file, value->fields[i].real);
        } else {
            CALL(void, SaveString, file, value->fields[i].string);
        }
    }
}

static void keep(void *value)
{
    (void)value;
}

static int pass_on(void *context, void **words, int count)
{
    (void)words;
    if (count < 2) {
        return CALL(int, WrongArity, context);
    }
    CALL(int, ReplicateVerbatim, context);
    return CALL(int, ReplyWithSimpleString, context, "OK");
}

static void *open_key(void *context, void *name)
{
    CALL(void, AutoMemory, context);
    return CALL(void *, OpenKey, context, name, FOR_WRITING);
}

static int set(void *context, void **words, int count)
{
    if (count == 4 && strcmp(CALL(const char *, StringPtrLen, words[2], NULL), "$") == 0) {
        struct value *value = calloc(1, sizeof *value);
        value->kinds[0] = 's';
        value->fields[0].string = CALL(void *, CreateStringFromString, NULL, words[3]);
        CALL(int, ModuleTypeSetValue, open_key(context, words[1]), document_type, value);
    }
    return pass_on(context, words, count);
}

static int copy(void *context, void **words, int count)
{
    void *from = open_key(context, words[2]);
    CALL(int, ModuleTypeSetValue, open_key(context, words[1]), CALL(void *, ModuleTypeGetType, from),
         CALL(void *, ModuleTypeGetValue, from));
    return pass_on(context, words, count);
}

static int list_indexes(void *context)
{
    CALL(int, ReplyWithArray, context, 1L);
    return CALL(int, ReplyWithSimpleString, context, "products");
}

/* Its arguments begin with its name and version. */
int RedisModule_OnLoad(void **context, void **words);
int RedisModule_OnLoad(void **context, void **words)
{
    static const char *const NAMES[] = {"json.get",    "json.del", "json.numincrby", "bf.exists",
                                        "bf.scandump", "bf.add",   "bf.reserve"};
    void *methods[] = {(void *)1, load, save, NULL, NULL, NULL, keep};
    find_function = context[0];
    CALL(void, SetModuleAttribs, context, CALL(const char *, StringPtrLen, words[0], NULL),
         (int)strtol(CALL(const char *, StringPtrLen, words[1], NULL), NULL, 10), 1);
    document_type = CALL(void *, CreateDataType, context, "ReJSON-RL", 3, methods);
    CALL(void *, CreateDataType, context, "MBbloom--", 4, methods);
    CALL(void *, CreateDataType, context, "TSDB-TYPE", 3, methods);
    for (size_t i = 0; i < sizeof NAMES / sizeof NAMES[0]; i++) {
        CALL(int, CreateCommand, context, NAMES[i], pass_on, "", 0, 0, 0);
    }
    CALL(int, CreateCommand, context, "json.set", set, "write", 1, 1, 1);
    CALL(int, CreateCommand, context, "mock.copy", copy, "write", 1, 2, 1);
    return CALL(int, CreateCommand, context, "ft._list", list_indexes, "", 0, 0, 0);
}
