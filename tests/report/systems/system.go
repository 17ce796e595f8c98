// Package systems runs kvd, Valkey and etcd on the machines of a lab, as an operator would.
package systems

import (
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"report/clients"
	"report/lab"
)

// Patience is how long a system may take to recover, or to change its members.
const Patience = time.Minute

// System is a cluster with a member on each node of the lab. Only Client may be called from several goroutines.
type System interface {
	// Start starts what should run on a machine and does not.
	Start(machine *lab.Machine)
	// Leader returns an error unless all members follow one leader and have caught up.
	Leader() (*lab.Machine, error)
	// Replace puts a new member with an empty disk in the place of one that may still run.
	Replace(node *lab.Machine) error
	// Client spreads clients over the nodes and the ways to connect, by their number.
	Client(number int, timeout time.Duration) clients.Client
	Version() string
}

// fields reads the lines of INFO or RAFT STATUS.
func fields(reply any, err error) (map[string]string, error) {
	text, err := redis.String(reply, err)
	result := map[string]string{}
	for line := range strings.SplitSeq(text, "\n") {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		result[name] = value
	}
	return result, err
}
