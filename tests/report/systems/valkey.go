package systems

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/gomodule/redigo/redis"

	"report/clients"
	"report/lab"
)

const (
	valkeyPort   = 6379
	sentinelPort = 26379
)

var (
	// ValkeySettings are the safest ones with which three nodes survive the loss of one.
	ValkeySettings = []string{"appendonly yes", "appendfsync always", "min-replicas-to-write 1", "min-replicas-max-lag 1",
		"replica-serve-stale-data no", "repl-diskless-sync-delay 0"}
	// SentinelSettings are as quick as is safe. With 1 s, the timeout of kvd and etcd, Sentinels replaced healthy primaries.
	SentinelSettings = []string{"down-after-milliseconds 2000", "failover-timeout 4000"}
)

// Valkey has a server and a Sentinel on each node. Its clients are as well informed as clients can be: they poll all
// Sentinels, believe the newest answer, and drop their connections as soon as it changes.
type Valkey struct {
	lab         *lab.Lab
	program     string
	waitsForAOF bool

	mutex   sync.Mutex
	primary *lab.Machine
	epoch   int
	conns   []redis.Conn
}

func NewValkey(l *lab.Lab, program string, waitsForAOF bool) *Valkey {
	v := &Valkey{lab: l, program: program, waitsForAOF: waitsForAOF, primary: l.Nodes[0]}
	sentinel := []string{fmt.Sprint("sentinel monitor main ", v.primary.Host(), " ", valkeyPort, " 2")}
	for _, setting := range SentinelSettings {
		sentinel = append(sentinel, "sentinel "+strings.Replace(setting, " ", " main ", 1))
	}
	for _, node := range l.Nodes {
		v.configure(node)
		writeSettings(node, "sentinel.conf", sentinel)
		go v.follow(node)
	}
	return v
}

func writeSettings(node *lab.Machine, name string, lines []string) {
	lab.Must(os.WriteFile(filepath.Join(node.Folder, name), []byte("protected-mode no\n"+strings.Join(lines, "\n")+"\n"), 0o600))
}

func (v *Valkey) configure(node *lab.Machine) {
	lines := append([]string{"dir disk/data"}, ValkeySettings...)
	if primary := v.currentPrimary(); primary != node {
		lines = append(lines, fmt.Sprint("replicaof ", primary.Host(), " ", valkeyPort))
	}
	writeSettings(node, "valkey.conf", lines)
}

func (v *Valkey) currentPrimary() *lab.Machine {
	v.mutex.Lock()
	defer v.mutex.Unlock()
	return v.primary
}

func (v *Valkey) follow(node *lab.Machine) {
	sentinel := clients.Redis{Dial: func(string) (redis.Conn, error) { return clients.Dial(node.Address(sentinelPort), time.Second) }}
	for range time.Tick(50 * time.Millisecond) {
		// During a failover the first reply has the new epoch, but only the second one has the new address.
		replies, err := sentinel.Pipeline(false, clients.Command{"SENTINEL", "MASTER", "main"},
			clients.Command{"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main"})
		if err != nil {
			continue
		}
		view, _ := redis.StringMap(replies[0], nil)
		address, _ := redis.Strings(replies[1], nil)
		epoch, _ := strconv.Atoi(view["config-epoch"])
		for _, named := range v.lab.Nodes {
			if named.Host() == address[0] {
				v.maybeSwitch(named, epoch)
			}
		}
	}
}

func (v *Valkey) maybeSwitch(primary *lab.Machine, epoch int) {
	v.mutex.Lock()
	defer v.mutex.Unlock()
	if epoch > v.epoch {
		for _, conn := range v.conns {
			conn.Close()
		}
		v.primary, v.epoch, v.conns = primary, epoch, nil
	}
}

func (v *Valkey) Version() string {
	return "Valkey " + strings.TrimPrefix(strings.Fields(lab.Output(v.program, "--version"))[2], "v=")
}

func (v *Valkey) Start(machine *lab.Machine) {
	if machine != v.lab.Clients {
		machine.Start("valkey", v.program, "valkey.conf")
		machine.Start("sentinel", v.program, "sentinel.conf", "--sentinel")
	}
}

// Leader also waits until each Sentinel is ready for the next failover.
func (v *Valkey) Leader() (*lab.Machine, error) {
	primary, others := v.currentPrimary(), fmt.Sprint(len(v.lab.Nodes)-1)
	for _, node := range v.lab.Nodes {
		info, err := fields(clients.Ask(node.Address(valkeyPort), "INFO", "replication"))
		leads := node == primary && info["role"] == "master" && info["min_slaves_good_slaves"] == others
		if !leads && (info["master_host"] != primary.Host() || info["master_link_status"] != "up") {
			return nil, fmt.Errorf("machine %d has not caught up: %v %v", node.Number, info, err)
		}
		view, err := redis.StringMap(clients.Ask(node.Address(sentinelPort), "SENTINEL", "MASTER", "main"))
		info, _ = fields(clients.Ask(node.Address(sentinelPort), "INFO", "sentinel"))
		if view["ip"] != primary.Host() || view["flags"] != "master" || view["num-slaves"] != others ||
			view["num-other-sentinels"] != others || info["sentinel_tilt"] != "0" {
			return nil, fmt.Errorf("the Sentinel of machine %d is not ready: %v %v", node.Number, view, err)
		}
	}
	return primary, nil
}

// Replace lets a live primary hand over first, if this version can. An empty node never starts as the primary.
func (v *Valkey) Replace(node *lab.Machine) error {
	hasSuccessor := func() error {
		if v.currentPrimary() == node {
			return errors.New("the Sentinels choose no other primary")
		}
		return nil
	}
	if node.IsRunning("valkey") && hasSuccessor() != nil {
		if _, err := clients.Ask(node.Address(sentinelPort), "SENTINEL", "FAILOVER", "main", "COORDINATED"); err == nil {
			_ = lab.Retry(10*time.Second, hasSuccessor) // else the stop causes a failover
			_ = lab.Retry(Patience, func() error { _, err := v.Leader(); return err })
		}
	}
	node.Stop(syscall.SIGTERM)
	err := lab.Retry(Patience, hasSuccessor)
	if err == nil {
		node.Disk.Wipe()
		v.configure(node)
	}
	return err
}

func (v *Valkey) Client(_ int, timeout time.Duration) clients.Client {
	return &clients.Redis{Via: "sentinel", WaitsForAOF: v.waitsForAOF, Dial: func(string) (redis.Conn, error) {
		primary := v.currentPrimary()
		conn, err := clients.Dial(primary.Address(valkeyPort), timeout)
		if err != nil {
			return nil, err
		}
		v.mutex.Lock()
		v.conns = append(v.conns, conn)
		v.mutex.Unlock()
		if role, err := redis.Values(conn.Do("ROLE")); err != nil || string(role[0].([]byte)) != "master" || v.currentPrimary() != primary {
			conn.Close()
			return nil, errors.New("no primary")
		}
		return conn, nil
	}}
}
