// Package faults has all that is done to a cluster, and decides when.
package faults

import (
	"fmt"
	"math/rand"
	"strings"
	"syscall"
	"time"

	"report/clients"
	"report/lab"
	"report/systems"
)

// The faults that others know by name.
const (
	Isolate = "isolate"
	Clock   = "clock jumps"
	Gateway = "kill the gateways"
	Upgrade = "upgrade"

	killMajority = "kill a majority"
	cutAllPower  = "power cut of all"
	reset        = "connections reset"
)

// scene is where one fault happens.
type scene struct {
	*lab.Lab
	system   systems.System
	random   *rand.Rand
	nodes    []*lab.Machine // the victim first, then the others in a random order
	duration time.Duration
	err      error
}

// kind causes a fault, waits, and undoes it. The schedule starts the processes again.
type kind struct {
	name   string
	happen func(*scene)
}

// ofProcesses end, freeze or start processes, so only one happens at a time.
var ofProcesses = []kind{
	{"kill", func(s *scene) { s.stop(syscall.SIGKILL, s.victim()) }},
	{killMajority, func(s *scene) { s.stop(syscall.SIGKILL, s.majority()) }},
	{"stop", func(s *scene) { s.stop(syscall.SIGTERM, s.victim()) }},
	{"freeze", (*scene).freeze},
	{"power cut", func(s *scene) { s.cutPower(s.victim()) }},
	{cutAllPower, func(s *scene) { s.cutPower(s.nodes) }},
	{"fall behind", func(s *scene) { s.nodes[0].Stop(syscall.SIGKILL); s.writeMuch() }},
	{"full disk", func(s *scene) { s.fill(s.victim()) }},
	{"all disks full", func(s *scene) { s.fill(s.nodes) }},
	{"damaged file", (*scene).damage},
	{"lost disk", func(s *scene) { s.stop(syscall.SIGKILL, s.victim()); s.replace() }},
	{"remove and add a member", (*scene).replace},
	{Gateway, func(s *scene) { s.Clients.Stop(syscall.SIGKILL) }},
}

// ofSurroundings may happen together with one of those above. Both lists have the same length.
var ofSurroundings = []kind{
	{Isolate, partition(func(s *scene) { s.cut(s.victim(), s.others()) })},
	{"unplug", partition(func(s *scene) { s.cut(s.victim(), s.others()); s.cut(s.victim(), s.clients()) })},
	{"isolate two", partition(func(s *scene) { s.cut(s.nodes[:2], s.nodes[2:]) })},
	{"bridge", partition(func(s *scene) { s.cut(s.nodes[:len(s.nodes)/2], s.nodes[len(s.majority()):]) })},
	{"all apart", partition(func(s *scene) { s.cut(s.nodes, s.nodes) })},
	{"cannot send", partition(func(s *scene) { s.set(s.victim(), s.others(), lab.Link{Loss: 1}) })},
	{"cannot receive", partition(func(s *scene) { s.set(s.others(), s.victim(), lab.Link{Loss: 1}) })},
	{reset, partition(func(s *scene) { s.set(s.others(), s.victim(), lab.Link{Resets: true}) })},
	{"replies vanish", partition(func(s *scene) { s.set(s.victim(), s.clients(), lab.Link{Loss: 1}) })},
	{"random cuts", partition((*scene).cutAtRandom)},
	{"slow links", partition(func(s *scene) { s.setAll(lab.Link{Delay: s.upTo(100), Jitter: s.upTo(100)}) })},
	{"lossy links", partition(func(s *scene) { s.setAll(lab.Link{Loss: 0.05 + 0.25*s.random.Float64()}) })},
	{Clock, (*scene).jumpClocks},
}

func (s *scene) victim() []*lab.Machine   { return s.nodes[:1] }
func (s *scene) others() []*lab.Machine   { return s.nodes[1:] }
func (s *scene) majority() []*lab.Machine { return s.nodes[:len(s.nodes)/2+1] }
func (s *scene) clients() []*lab.Machine  { return []*lab.Machine{s.Clients} }

func (s *scene) upTo(ms int) time.Duration {
	return time.Duration(1+s.random.Intn(ms)) * time.Millisecond
}

func (s *scene) stop(signal syscall.Signal, nodes []*lab.Machine) {
	for _, node := range nodes {
		node.Stop(signal)
	}
	time.Sleep(s.duration)
}

func (s *scene) freeze() {
	s.nodes[0].Signal(syscall.SIGSTOP)
	time.Sleep(s.duration)
	s.nodes[0].Signal(syscall.SIGCONT)
}

func (s *scene) cutPower(nodes []*lab.Machine) {
	lab.PowerOff(nodes...)
	time.Sleep(s.duration)
	for _, node := range nodes {
		node.PowerOn()
	}
}

// writeMuch writes up to 12 MB, to use up log and disk space. Its errors are expected.
func (s *scene) writeMuch() {
	const followsLeader = 2
	client, value := s.system.Client(followsLeader, clients.Timeout), strings.Repeat("x", 250_000)
	defer client.Close()
	end := time.Now().Add(s.duration)
	for count := 0; count < 48 && time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		if client.Set(fmt.Sprint("ballast:", count%16), value) == nil {
			count++
		}
	}
	time.Sleep(time.Until(end))
}

func (s *scene) fill(nodes []*lab.Machine) {
	for _, node := range nodes {
		defer node.Disk.Fill()()
	}
	s.writeMuch()
}

// damage alters a file of a node that runs or is dead. It may exit, but no client may get wrong data. Then it is replaced.
func (s *scene) damage() {
	node := s.nodes[0]
	node.IsDamaged = true
	if kvd, isKvd := s.system.(*systems.Kvd); isKvd {
		kvd.TryDamagedKey(node, s.random)
	}
	if s.random.Intn(2) == 0 {
		node.Disk.Damage(s.random)
	} else {
		node.Stop(syscall.SIGKILL)
		node.Disk.Damage(s.random)
		s.system.Start(node)
	}
	time.Sleep(s.duration)
	node.Stop(syscall.SIGKILL)
	s.replace()
	node.IsDamaged = false
}

func (s *scene) replace() {
	s.nodes[0].MayExit = true
	s.err = s.system.Replace(s.nodes[0])
	s.nodes[0].MayExit = false
}

func partition(shape func(*scene)) func(*scene) {
	return func(s *scene) {
		shape(s)
		time.Sleep(s.duration)
		s.Network.Heal()
	}
}

func (s *scene) set(senders, receivers []*lab.Machine, link lab.Link) {
	for _, from := range senders {
		for _, to := range receivers {
			s.Network.Set(from, to, link)
		}
	}
}

func (s *scene) setAll(link lab.Link) {
	all := append(s.clients(), s.nodes...)
	s.set(all, all, link)
}

func (s *scene) cut(some, others []*lab.Machine) {
	s.set(some, others, lab.Link{Loss: 1})
	s.set(others, some, lab.Link{Loss: 1})
}

// cutAtRandom can make any shape: it cuts a link of the victim, and each other direction with a chance of one in four.
func (s *scene) cutAtRandom() {
	for _, from := range s.nodes {
		for _, to := range s.nodes {
			if s.random.Intn(4) == 0 || from == s.nodes[0] && to == s.nodes[1] {
				s.Network.Set(from, to, lab.Link{Loss: 1})
			}
		}
	}
}

// jumpClocks sets some clocks ahead and back in turns, by 2 seconds to 18 hours.
func (s *scene) jumpClocks() {
	nodes := s.nodes[:1+s.random.Intn(len(s.nodes))]
	for _, direction := range []time.Duration{1, -1, 1, -1, 0} {
		for _, node := range nodes {
			node.SetClock(direction * time.Second << (1 + s.random.Intn(16)))
		}
		time.Sleep(s.duration / 5)
	}
}
