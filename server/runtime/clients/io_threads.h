/* io_threads.h: the sockets of all clients, as the loop sees them. Who moves their bytes is hidden here: the
 * loop itself, or threads that do nothing else.
 *
 * With threads, orders and events cross in batches, once per turn, through a queue for each direction. A
 * thread is woken only if it sleeps. A connection stays on its thread, so its bytes keep their order.
 */
#ifndef IO_THREADS_H
#define IO_THREADS_H

#include "io_socket.h"
#include "loop.h"

struct io_threads;
struct io_client;

/* `count` 0: the loop does it; also if the system gives no threads. The events come on the loop's thread,
 * within a turn. */
struct io_threads *io_threads_create(struct loop *loop, uint32_t count, const struct io_events *events);
/* All clients are closed. */
void io_threads_destroy(struct io_threads *io); /* NULL is fine */
/* How many threads there are: fewer than asked for if the system gave no more. */
uint32_t io_threads_count(const struct io_threads *io);

/* As of io_socket.h. */
struct io_client *io_client_open(struct io_threads *io, struct transport transport, void *owner);
void io_client_set_reading(struct io_client *client, bool is_reading);
/* Returns how many bytes have left at once. *taken: how many need not be given again; on_written() tells when
 * the others of them have left. */
size_t io_client_send(struct io_client *client, const uint8_t *bytes, size_t size, size_t *taken);
void io_client_close(struct io_client *client);
void io_client_finish(struct io_client *client);
void io_client_release(struct io_client *client);

/* ---- once in a turn ---- */

/* Before the loop waits. True: there are events already. */
bool io_threads_have_events(struct io_threads *io);
/* Calls the handlers. */
void io_threads_take_events(struct io_threads *io);
/* After the replies were given. */
void io_threads_send_orders(struct io_threads *io);

#endif
