package clients

import (
	"errors"
	"fmt"
	"math/rand"
	"net"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"report/history"
)

// Command is a name and its arguments.
type Command []any

// Redis is a client of the Redis protocol. It connects again after each error.
type Redis struct {
	Via string
	// Dial gets the address of the last MOVED, if that ended the last connection.
	Dial        func(moved string) (redis.Conn, error)
	WaitsForAOF bool

	conn        redis.Conn
	moved       string
	connections int
}

type connection struct {
	redis.Conn
	socket *net.TCPConn
}

// Dial gives up on a silent machine early, so that the client can ask again where to go.
func Dial(address string, timeout time.Duration) (redis.Conn, error) {
	socket, err := (&net.Dialer{Timeout: connectTimeout, KeepAlive: 5 * time.Minute}).Dial("tcp", address)
	if err != nil {
		return nil, err
	}
	return connection{redis.NewConn(socket, timeout, timeout), socket.(*net.TCPConn)}, nil
}

// Ask sends one command of an operator.
func Ask(address, name string, arguments ...any) (any, error) {
	conn, err := Dial(address, time.Second)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.Do(name, arguments...)
}

func (c *Redis) Route() string { return c.Via }

func (c *Redis) Connection() int { return c.connections }

func (c *Redis) Close() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

func (c *Redis) connect() error {
	if c.conn == nil {
		conn, err := c.Dial(c.moved)
		if c.moved = ""; err != nil {
			return notDone(err)
		}
		c.conn = conn
		c.connections++
	}
	return nil
}

// Pipeline sends the commands together. It returns all replies, and the error of the last one.
func (c *Redis) Pipeline(writes bool, commands ...Command) ([]any, error) {
	if err := c.connect(); err != nil {
		return nil, err
	}
	for _, command := range commands {
		_ = c.conn.Send(command[0].(string), command[1:]...) // Do returns this error too
	}
	replies, err := redis.Values(c.conn.Do(""))
	for _, reply := range replies {
		if err = Classify(reply); err != nil && strings.Contains(err.Error(), "MOVED") {
			c.moved = strings.Fields(fmt.Sprint(reply))[2]
		}
	}
	if err == nil && writes && c.WaitsForAOF {
		err = c.waitForAOF(commands[len(commands)-1])
	}
	if err != nil {
		c.Close()
	}
	return replies, err
}

// Classify turns an error reply into an error that tells the outcome.
func Classify(reply any) error {
	refusal, isError := reply.(redis.Error)
	if !isError {
		return nil
	}
	if strings.HasPrefix(string(refusal), "ERR the command was refused") {
		return notDone(refusal) // as by OOM, but a failover has lost the reason
	}
	switch code, _, _ := strings.Cut(string(refusal), " "); code {
	case "MOVED", "CLUSTERDOWN", "OOM", "EXECABORT", "READONLY", "NOREPLICAS", "LOADING", "MASTERDOWN", "MISCONF", "UNBLOCKED":
		return notDone(refusal)
	case "UNKNOWN":
		return refusal
	}
	return fmt.Errorf("%w: %v", history.ErrUnexpected, refusal)
}

// waitForAOF waits until two of three disks have the write. After a pop that had to wait, Valkey's WAITAOF does not wait for that
// pop. Replication keeps the order, so a write behind it confirms both.
func (c *Redis) waitForAOF(write Command) error {
	if name := write[0]; name == "BLPOP" || name == "BLMOVE" || name == "XREADGROUP" {
		if _, err := c.conn.Do("SET", "behind a pop", 1); err != nil {
			return err
		}
	}
	counts, err := redis.Ints(c.conn.Do("WAITAOF", 1, 1, 2000))
	if err == nil && (counts[0] < 1 || counts[1] < 1) {
		return errors.New("WAITAOF timed out")
	}
	return err
}

func last(replies []any, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	return replies[len(replies)-1], nil
}

func (c *Redis) Read(command ...any) (any, error) { return last(c.Pipeline(false, command)) }

func (c *Redis) Write(command ...any) (any, error) { return last(c.Pipeline(true, command)) }

// WriteWithin closes the connection when its patience ends. Or it half-closes it, and then a reply still counts.
func (c *Redis) WriteWithin(patience time.Duration, command Command) (any, error) {
	if err := c.connect(); err != nil {
		return nil, err
	}
	socket := c.conn.(connection).socket
	end := []func() error{socket.Close, socket.Close, socket.CloseWrite}[rand.Intn(3)]
	timer := time.AfterFunc(patience, func() { _ = end() })
	reply, err := c.Write(command...)
	if !timer.Stop() {
		if c.Close(); err != nil && !errors.Is(err, history.ErrNotDone) && !errors.Is(err, history.ErrUnexpected) {
			err = fmt.Errorf("%w: %v", history.ErrGaveUp, err)
		}
	}
	return reply, err
}

// Send needs a connection, and does not wait. Receive gets the reply, or the error.
func (c *Redis) Send(name string, arguments ...any) {
	_ = c.conn.Send(name, arguments...)
	_ = c.conn.Flush()
}

// Receive waits for the next message of a subscription.
func (c *Redis) Receive(timeout time.Duration) (any, error) {
	return redis.ReceiveWithTimeout(c.conn.(connection).Conn, timeout)
}

// Number reads nil as 0.
func Number(reply any, err error) (int, error) {
	if reply == nil {
		return 0, err
	}
	return redis.Int(reply, err)
}
