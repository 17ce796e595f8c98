/* log_identity.c: the records `identity` and `promises`: to which node, disk and cluster a data directory
 * belongs, and what its node remembers of the others (pitfall 28). docs/internals/formats.md has their forms.
 */
#include "log_identity.h"

#include "log_store_internal.h"
#include "storage_bytes.h"
#include "storage_lmdb_error.h"

#define LOG_STATE_PROMISES "promises"

enum { IDENTITY_HEAD_BYTES = 40, IDENTITY_MEMBER_BYTES = 16, PROMISE_BYTES = 32 };

_Static_assert(IDENTITY_HEAD_BYTES + IDENTITY_MEMBER_BYTES * LOG_MEMBERS_MAX <= LOG_STATE_BODY_BYTES_MAX,
               "an identity fits into a record of the table state");
_Static_assert(PROMISE_BYTES *LOG_MEMBERS_MAX <= LOG_STATE_BODY_BYTES_MAX, "and so do all promises");

static size_t log_identity_encode(const struct log_identity *identity, uint8_t *body)
{
    assert(identity->members_count <= LOG_MEMBERS_MAX);
    storage_put_u64(body, identity->node_id);
    storage_put_u64(body + 8, identity->disk_id);
    storage_put_u32(body + 16, (uint32_t)identity->formation);
    storage_put_u32(body + 20, identity->members_count);
    storage_put_u64(body + 24, identity->cluster_id[0]);
    storage_put_u64(body + 32, identity->cluster_id[1]);
    size_t size = IDENTITY_HEAD_BYTES;
    for (uint32_t i = 0; i < identity->members_count; i++) {
        storage_put_u64(body + size, identity->members[i].node_id);
        storage_put_u64(body + size + 8, identity->members[i].disk_id);
        size += IDENTITY_MEMBER_BYTES;
    }
    return size;
}

static bool log_identity_decode(const uint8_t *body, size_t body_size, struct log_identity *identity)
{
    *identity = (struct log_identity){0};
    struct storage_reader reader = storage_reader_init(body, body_size);
    identity->node_id = storage_read_u64(&reader);
    identity->disk_id = storage_read_u64(&reader);
    uint32_t formation = storage_read_u32(&reader);
    identity->members_count = storage_read_u32(&reader);
    identity->cluster_id[0] = storage_read_u64(&reader);
    identity->cluster_id[1] = storage_read_u64(&reader);
    if (reader.failed || formation > LOG_FORMATION_FORMED || identity->members_count > LOG_MEMBERS_MAX) {
        return false;
    }
    identity->formation = (enum log_formation)formation;
    for (uint32_t i = 0; i < identity->members_count; i++) {
        identity->members[i].node_id = storage_read_u64(&reader);
        identity->members[i].disk_id = storage_read_u64(&reader);
    }
    return storage_reader_ended_well(&reader);
}

enum storage_status log_store_read_identity(struct log_store *store, struct log_identity *identity,
                                            bool *found, struct storage_error *error)
{
    *found = false;
    MDB_txn *transaction = NULL;
    int result = mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &transaction);
    if (result != 0) {
        return storage_fail_lmdb(error, result, store->directory, "reading the identity");
    }
    const uint8_t *body = NULL;
    size_t body_size = 0;
    struct log_store_state state;
    log_store_get_state(store, &state);
    enum storage_status status =
        log_store_get_state_record(store, transaction, LOG_STATE_IDENTITY, &body, &body_size, error);
    if (status == STORAGE_OK && body != NULL) {
        *found = log_identity_decode(body, body_size, identity);
        if (!*found) {
            status = storage_fail(error, STORAGE_INCOMPATIBLE,
                                  "%s: an identity of a form that this kvd does not know", store->directory);
        }
    } else if (status == STORAGE_OK && (state.hard_state.term > 0 || state.last.index > 0)) {
        status =
            storage_fail(error, STORAGE_CORRUPT,
                         "%s: a log that was used, without the record \"identity\". " STORAGE_DAMAGED_ADVICE,
                         store->directory);
    }
    mdb_txn_abort(transaction);
    return status;
}

int log_store_put_identity(const struct log_store *store, MDB_txn *transaction,
                           const struct log_identity *identity)
{
    uint8_t body[LOG_STATE_BODY_BYTES_MAX];
    size_t body_size = log_identity_encode(identity, body);
    return log_store_put_state(store, transaction, LOG_STATE_IDENTITY, body, body_size);
}

enum storage_status log_store_write_identity(struct log_store *store, const struct log_identity *identity,
                                             struct storage_error *error)
{
    MDB_txn *transaction = NULL;
    log_store_lock_tables(store);
    enum storage_status status = log_store_begin(store, &transaction, error);
    if (status == STORAGE_OK) {
        int result = log_store_put_identity(store, transaction, identity);
        status = log_store_end(store, transaction, result, "writing the identity", error);
    }
    pthread_mutex_unlock(&store->tables_mutex);
    return status;
}

/* ---- promises of other nodes --------------------------------------------------------------------- */

static bool decode_promises(const uint8_t *body, size_t body_size, struct log_promises *promises)
{
    struct storage_reader reader = storage_reader_init(body, body_size);
    if (body_size % PROMISE_BYTES != 0 || body_size / PROMISE_BYTES > LOG_MEMBERS_MAX) {
        return false;
    }
    promises->count = (uint32_t)(body_size / PROMISE_BYTES);
    for (uint32_t i = 0; i < promises->count; i++) {
        struct log_promise *promise = &promises->list[i];
        promise->node_id = storage_read_u64(&reader);
        promise->disk_id = storage_read_u64(&reader);
        promise->term = storage_read_u64(&reader);
        promise->index = storage_read_u64(&reader);
    }
    return storage_reader_ended_well(&reader);
}

enum storage_status log_store_read_promises(struct log_store *store, struct log_promises *promises,
                                            struct storage_error *error)
{
    MDB_txn *transaction = NULL;
    *promises = (struct log_promises){0};
    int result = mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &transaction);
    if (result != 0) {
        return storage_fail_lmdb(error, result, store->directory, "reading what is remembered of others");
    }
    const uint8_t *body = NULL;
    size_t body_size = 0;
    enum storage_status status =
        log_store_get_state_record(store, transaction, LOG_STATE_PROMISES, &body, &body_size, error);
    if (status == STORAGE_OK && body != NULL && !decode_promises(body, body_size, promises)) {
        status =
            storage_fail(error, STORAGE_INCOMPATIBLE,
                         "%s: a record \"promises\" of a form that this kvd does not know", store->directory);
    }
    mdb_txn_abort(transaction);
    return status;
}

enum storage_status log_store_write_promises(struct log_store *store, const struct log_promises *promises,
                                             struct storage_error *error)
{
    uint8_t body[PROMISE_BYTES * LOG_MEMBERS_MAX];
    size_t size = 0;
    MDB_txn *transaction = NULL;
    assert(promises->count <= LOG_MEMBERS_MAX);
    for (uint32_t i = 0; i < promises->count; i++, size += PROMISE_BYTES) {
        const struct log_promise *promise = &promises->list[i];
        storage_put_u64(body + size, promise->node_id);
        storage_put_u64(body + size + 8, promise->disk_id);
        storage_put_u64(body + size + 16, promise->term);
        storage_put_u64(body + size + 24, promise->index);
    }
    log_store_lock_tables(store);
    enum storage_status status = log_store_begin(store, &transaction, error);
    if (status == STORAGE_OK) {
        int result = log_store_put_state(store, transaction, LOG_STATE_PROMISES, body, size);
        status = log_store_end(store, transaction, result, "writing what is remembered of others", error);
    }
    pthread_mutex_unlock(&store->tables_mutex);
    return status;
}
