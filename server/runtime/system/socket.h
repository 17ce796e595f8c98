/* socket.h: sockets with the options that kvd wants, and addresses as text. No events. */
#ifndef SOCKET_H
#define SOCKET_H

#include "resolver.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

/* A listening, non-blocking socket, or -1 with a sentence in `problem`. host "": every address. May block for
 * a name. */
int socket_listen(const char *host, uint16_t port, char *problem, size_t problem_bytes);
/* Those who connect are refused, and the port stays ours. */
void socket_stop_listening(int file);
/* False: somebody else has taken the port meanwhile. */
bool socket_listen_again(int file);
/* Starts to connect. -1, with errno set: failed at once. *in_progress: becomes writable when it is decided.
 */
int socket_connect(const struct resolved_address *address, bool *in_progress);

/* For clients: no delay, keepalive that finds a dead one in some minutes. */
void socket_prepare_client(int file);
/* For members: no delay; a silently dead connection ends `user_timeout_ms` after something was sent on it. */
void socket_prepare_member(int file, uint32_t user_timeout_ms);

/* "127.0.0.1:7000", "[::1]:7000"; of a Unix socket "unix-uid-1000:4242", with the user and the process at the
 * other side, and "unix:0" for ours; "?" when unknown. */
void socket_format_peer(int file, char *to, size_t to_bytes);
void socket_format_local(int file, char *to, size_t to_bytes);
uint16_t socket_local_port(int file);
/* The other side's IP address alone, such as "192.0.2.1"; "" when unknown. */
enum { SOCKET_IP_BYTES_MAX = 64 };
void socket_format_peer_ip(int file, char to[SOCKET_IP_BYTES_MAX]);
/* The other side has a loopback address, so it is on this machine. */
bool socket_is_from_here(int file);
/* The other side has closed or reset it. What it has sent may still be unread. */
bool socket_has_hung_up(int file);
/* Of such a socket: the time from its last bytes to its end. 0: it is not known. The last word of TLS counts
 * as bytes. */
uint64_t socket_silence_before_end_ms(int file);
size_t socket_unread_bytes(int file);
uint32_t socket_round_trip_ms(int file); /* 0: it is not known */

/* How long ago its last bytes have reached this machine. The kernel counts in ticks of 1 to 10 ms, so only a
 * mean of many is exact. 0: it does not say, as for a Unix socket. */
uint64_t socket_input_age_ms(int file);

#endif
