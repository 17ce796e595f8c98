package systems

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	"report/clients"
	"report/lab"
)

const (
	etcdPort     = 2379
	etcdPeerPort = 2380
)

// Etcd has a member on each node.
type Etcd struct {
	lab     *lab.Lab
	program string
	state   string
	ids     map[*lab.Machine]string
}

func NewEtcd(l *lab.Lab, program string) *Etcd {
	return &Etcd{l, program, "new", map[*lab.Machine]string{}}
}

func peerURL(node *lab.Machine) string { return "http://" + node.Address(etcdPeerPort) }

func (e *Etcd) Version() string {
	return "etcd " + strings.Fields(lab.Output(e.program, "--version"))[2]
}

func (e *Etcd) Start(machine *lab.Machine) {
	if machine == e.lab.Clients {
		return
	}
	var members []string
	for _, node := range e.lab.Nodes {
		members = append(members, node.Host()+"="+peerURL(node))
	}
	url := "http://" + machine.Address(etcdPort)
	machine.Start("etcd", e.program, "--name", machine.Host(), "--data-dir", machine.Disk.Data,
		"--listen-client-urls", url, "--advertise-client-urls", url,
		"--listen-peer-urls", peerURL(machine), "--initial-advertise-peer-urls", peerURL(machine),
		"--initial-cluster", strings.Join(members, ","), "--initial-cluster-state", e.state, "--pre-vote",
		// This check delays members that start together by 14 s. So etcd gets it only where it helps.
		fmt.Sprint("--feature-gates=InitialCorruptCheck=", machine.IsDamaged))
}

func askEtcd(node *lab.Machine, path string, request clients.Object, reply any) error {
	client := clients.NewEtcd(node.Address(etcdPort), time.Second)
	defer client.Close()
	return client.Call(path, request, reply)
}

func (e *Etcd) Leader() (*lab.Machine, error) {
	var status struct {
		Leader string
		Header struct {
			ID string `json:"member_id"`
		}
	}
	for _, node := range e.lab.Nodes {
		if err := askEtcd(node, "kv/range", clients.Object{"key": []byte("caught-up")}, &struct{}{}); err != nil {
			return nil, err
		}
		if err := askEtcd(node, "maintenance/status", clients.Object{}, &status); err != nil {
			return nil, err
		}
		e.ids[node] = status.Header.ID
	}
	for node, id := range e.ids {
		if id == status.Leader {
			return node, nil
		}
	}
	return nil, errors.New("no member leads")
}

// Replace removes the old member first, as etcd's manual asks.
func (e *Etcd) Replace(node *lab.Machine) error {
	other := e.lab.Nodes[node.Number%len(e.lab.Nodes)]
	tell := func(path string, request clients.Object, doneBefore string) error {
		return lab.Retry(Patience, func() error {
			if err := askEtcd(other, path, request, &struct{}{}); err != nil && !strings.Contains(err.Error(), doneBefore) {
				return err
			}
			return nil
		})
	}
	if err := tell("cluster/member/remove", clients.Object{"ID": e.ids[node]}, "member not found"); err != nil {
		return err
	}
	node.Stop(syscall.SIGKILL)
	node.Disk.Wipe()
	e.state = "existing"
	return tell("cluster/member/add", clients.Object{"peerURLs": []string{peerURL(node)}}, "already exists")
}

func (e *Etcd) Client(number int, timeout time.Duration) clients.Client {
	return clients.NewEtcd(e.lab.Nodes[number%len(e.lab.Nodes)].Address(etcdPort), timeout)
}
