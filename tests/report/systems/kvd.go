package systems

import (
	"errors"
	"fmt"
	"math/rand"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/gomodule/redigo/redis"

	"report/clients"
	"report/history"
	"report/lab"
)

const (
	clusterPort    = 7000
	standalonePort = 7010
	gatewayPort    = 7040 // and the next one
	busPort        = 17000
	idsApart       = 5 // a node that repairs its log takes the next id
)

// Released is the file name of the last release.
const Released = "released"

// Kvd has a node on each machine, and two gateways beside the clients.
type Kvd struct {
	lab      *lab.Lab
	recorder *history.Recorder
	settings []string
	programs map[*lab.Machine]string
	ids      map[*lab.Machine]int
	lastID   int
	founders string
	facts    map[string]string // what must never change, such as the leader of a term
}

func NewKvd(l *lab.Lab, recorder *history.Recorder, program string, settings []string) *Kvd {
	k := &Kvd{lab: l, recorder: recorder, settings: settings, programs: map[*lab.Machine]string{l.Clients: program},
		ids: map[*lab.Machine]int{}, lastID: len(l.Nodes), facts: map[string]string{}}
	for _, node := range l.Nodes {
		k.programs[node], k.ids[node] = program, node.Number
	}
	k.founders = k.listOthers(nil, func(node *lab.Machine) string { return fmt.Sprint(node.Number, "=", k.bus(node)) })
	return k
}

func (k *Kvd) bus(node *lab.Machine) string { return node.Address(busPort + k.ids[node]) }

func (k *Kvd) listOthers(self *lab.Machine, describe func(*lab.Machine) string) string {
	var items []string
	for _, node := range k.lab.Nodes {
		if node != self {
			items = append(items, describe(node))
		}
	}
	return strings.Join(items, ",")
}

func (k *Kvd) Version() string {
	return strings.TrimSpace(lab.Output(k.programs[k.lab.Clients], "--version"))
}

func (k *Kvd) Start(machine *lab.Machine) {
	if machine == k.lab.Clients {
		words := []string{k.programs[machine], "gateway", "--nodes", k.listOthers(nil, (*lab.Machine).Host)}
		for i := range 2 {
			machine.Start(fmt.Sprint("gateway-", i), append(words, "--listen", fmt.Sprint(gatewayPort+i))...)
		}
		return
	}
	members := "--cluster=" + k.founders
	if k.ids[machine] != machine.Number {
		members = "--join=" + k.listOthers(machine, k.bus)
	}
	machine.Start("kvd", append([]string{k.programs[machine], members, "--id", fmt.Sprint(k.ids[machine]), "--data", "disk/data",
		"--bus-listen", k.bus(machine), "--listen", machine.Address(clusterPort), "--plain-listen", machine.Address(standalonePort),
		"--cluster-secret", "the-secret-of-this-lab", "--protected-mode", "no",
	}, k.settings...)...)
}

// Install chooses the program for the machine's next start.
func (k *Kvd) Install(machine *lab.Machine, program string) { k.programs[machine] = program }

// Finalize ends an upgrade, with the command that `kvcli finalize` sends.
func (k *Kvd) Finalize() error {
	return k.tell(func(leader map[string]string) bool { return leader["rules_version"] == leader["rules_known"] }, "SWAPDB", 0, 0)
}

func status(node *lab.Machine) (map[string]string, error) {
	return fields(clients.Ask(node.Address(clusterPort), "RAFT", "STATUS"))
}

// audit checks three rules of Raft. A node can break them long before a client sees any harm.
func (k *Kvd) audit(s map[string]string) {
	stays := func(kind, fact, value string, isSettled bool) {
		if before, isKnown := k.facts[fact]; isKnown && before != value {
			k.recorder.AddFinding(history.Finding{Subject: "nodes", Kind: kind, Detail: fact + " was " + before + ", and is " + value})
		} else if isSettled {
			k.facts[fact] = value
		}
	}
	hasSyncedTerm := s["last_term"] == s["term"] && s["durable_index"] == s["last_index"]
	stays("a changed vote", "the vote of node "+s["node_id"]+" in term "+s["term"], s["vote"], hasSyncedTerm && s["vote"] != "0")
	stays("different data", "the digest at entry "+s["applied_index"], s["digest"], true)
	if s["leader_id"] != "0" {
		stays("two leaders", "the leader of term "+s["term"], s["leader_id"], true)
	}
}

func (k *Kvd) Leader() (*lab.Machine, error) {
	const lagMax = 100
	var leader *lab.Machine
	var statuses []map[string]string
	for _, node := range k.lab.Nodes {
		s, err := status(node)
		if err != nil || s["role"] == "forming" {
			return nil, fmt.Errorf("machine %d has no member: %v", node.Number, err)
		}
		k.audit(s)
		statuses = append(statuses, s)
		if s["role"] == "leader" && s["leader_ready"] == "yes" {
			leader = node
		}
	}
	if leader == nil {
		return nil, errors.New("no node leads")
	}
	committed, _ := strconv.Atoi(statuses[leader.Number-1]["commit_index"])
	for _, s := range statuses {
		applied, _ := strconv.Atoi(s["applied_index"])
		if s["leader_id"] != fmt.Sprint(k.ids[leader]) || applied < committed-lagMax || s["low_space"] == "yes" ||
			s["membership"] != "stable" || !strings.Contains(s["member_"+s["node_id"]], "kind=voter") {
			return nil, fmt.Errorf("node %s has not caught up: %v", s["node_id"], s)
		}
	}
	return leader, nil
}

// tell sends a command until the leader shows its committed result.
func (k *Kvd) tell(isDone func(leader map[string]string) bool, name string, arguments ...any) error {
	return lab.Retry(Patience, func() (err error) {
		for _, node := range k.lab.Nodes {
			if s, _ := status(node); s["role"] == "leader" {
				if s["membership"] == "stable" && isDone(s) {
					return nil
				}
				_, err = clients.Ask(node.Address(clusterPort), name, arguments...)
			}
		}
		return fmt.Errorf("%s %v has no effect: %v", name, arguments, err)
	})
}

// removeAllAt removes a damaged node, which may have come back under other ids.
func (k *Kvd) removeAllAt(port int) error {
	return lab.Retry(Patience, func() error {
		for _, node := range k.lab.Nodes {
			s, _ := status(node)
			if s["leader_ready"] != "yes" || s["role"] != "leader" || s["membership"] != "stable" {
				continue
			}
			for name, member := range s {
				if strings.HasPrefix(name, "member_") && strings.Contains(member, fmt.Sprint("bus_port=", port, ",")) {
					_, err := clients.Ask(node.Address(clusterPort), "RAFT", "REMOVE", strings.TrimPrefix(name, "member_"))
					return fmt.Errorf("%s is still there: %v", name, err)
				}
			}
			return nil
		}
		return errors.New("no node leads")
	})
}

// TryDamagedKey alters the name of a key in the data file of a running node, and reads it there. Random damage seldom meets the keys
// of the loads, which are mostly in memory.
func (k *Kvd) TryDamagedKey(node *lab.Machine, random *rand.Rand) {
	key, address := fmt.Sprint("cold:", random.Int63()), node.Address(standalonePort)
	if _, err := clients.Ask(address, "SET", key, 1); err != nil || filepath.Base(k.programs[node]) == Released {
		return
	}
	if _, err := clients.Ask(address, "SAVE"); err == nil {
		node.Disk.DamageText("map-*/data.mdb", key)
		if value, err := clients.Ask(address, "GET", key); err == nil && value == nil {
			k.recorder.AddFinding(history.Finding{Subject: "nodes", Kind: "a hidden key", Detail: key})
		}
	}
}

// Replace removes a member that runs, so the cluster shrinks and grows. It swaps a dead one in one step.
func (k *Kvd) Replace(node *lab.Machine) (err error) {
	old := k.ids[node]
	k.lastID += idsApart
	k.ids[node] = k.lastID
	member := func(s map[string]string, id int) string { return s[fmt.Sprint("member_", id)] }
	if node.IsDamaged {
		err = k.removeAllAt(busPort + old)
	} else if node.IsRunning("kvd") {
		err = k.tell(func(s map[string]string) bool { return member(s, old) == "" }, "RAFT", "REMOVE", old)
	} else {
		err = k.tell(func(s map[string]string) bool { return member(s, k.lastID) != "" }, "RAFT", "REPLACE", old, k.lastID, k.bus(node))
	}
	node.Stop(syscall.SIGKILL)
	node.Disk.Wipe()
	return err
}

// Client puts two of each six behind gateways, one at the cluster ports, and three at the standalone port of one node each.
func (k *Kvd) Client(number int, timeout time.Duration) clients.Client {
	nodes := k.lab.Nodes
	at := func(route, address string, timeout time.Duration) clients.Client {
		return &clients.Redis{Via: route, Dial: func(string) (redis.Conn, error) { return clients.Dial(address, timeout) }}
	}
	switch place := number % 6; place {
	case 0, 1:
		return at(history.Gateway, fmt.Sprint("127.0.0.1:", gatewayPort+place), Patience)
	case 2:
		return &clients.Redis{Via: "cluster", Dial: func(moved string) (redis.Conn, error) {
			if moved != "" {
				return clients.Dial(moved, timeout)
			}
			conn, err := clients.Dial(nodes[rand.Intn(len(nodes))].Address(clusterPort), timeout)
			if err == nil {
				_, err = conn.Do("READONLY")
			}
			return conn, err
		}}
	}
	return at("standalone", nodes[number%len(nodes)].Address(standalonePort), timeout)
}
