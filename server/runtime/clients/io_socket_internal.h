/* io_socket_internal.h: what io_socket.c (bytes) and io_socket_handshake.c (the beginning of TLS) share. */
#ifndef IO_SOCKET_INTERNAL_H
#define IO_SOCKET_INTERNAL_H

#include "io_socket.h"

/* The system tells when it takes bytes again. */
void io_socket_set_full(struct io_socket *socket, bool is_full);

/* The client, or the system, has done its part: ours is due in io_port_shake_hands(). */
void io_handshake_go_on(struct io_socket *socket);
void io_handshake_fail(struct io_socket *socket, const char *problem);
/* It is to have memory for the bytes of TLS; another may lose it. */
void io_socket_wake(struct io_socket *socket);
/* Out of the line in which it stands. */
void io_socket_leave(struct io_socket *socket);

#endif
