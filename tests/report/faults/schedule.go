package faults

import (
	"fmt"
	"math/rand"
	"sync"
	"syscall"
	"time"

	"report/history"
	"report/lab"
	"report/systems"
)

// Step is one fault, or two that overlap. The cluster must be healthy again before the next step.
type Step struct {
	Names      []string
	HitsLeader bool
	Duration   time.Duration
	Seed       int64
}

func shuffled(random *rand.Rand, kinds []kind) []string {
	var names []string
	for _, i := range random.Perm(len(kinds)) {
		names = append(names, kinds[i].name)
	}
	return names
}

func all() []kind { return append(append([]kind(nil), ofProcesses...), ofSurroundings...) }

// OneByOne aims each kind of fault at the leader, for long enough that any system can fail over.
func OneByOne(seed int64) []Step {
	random := rand.New(rand.NewSource(seed))
	var steps []Step
	for _, name := range shuffled(random, all()) {
		steps = append(steps, Step{[]string{name}, true, 6 * time.Second, random.Int63()})
	}
	return steps
}

// Mixed has each kind once in each round. Most come in pairs, most hit the leader, and a few last long.
func Mixed(seed int64, rounds int) []Step {
	random := rand.New(rand.NewSource(seed))
	var steps []Step
	add := func(names ...string) {
		ms := 100 + random.Intn(2400)
		if len(steps)%20 == 19 {
			ms = 4000 + random.Intn(12000) // past the timeouts after which kvd gives up on workers and subscribers
		}
		steps = append(steps, Step{names, random.Intn(3) > 0 || names[0] == reset, time.Duration(ms) * time.Millisecond, random.Int63()})
	}
	for range rounds {
		surroundings := shuffled(random, ofSurroundings)
		for i, name := range shuffled(random, ofProcesses) {
			// While all nodes are down, only the wall clock can tell when a lock expires.
			if i%3 == 0 || surroundings[i] == Clock && name == cutAllPower {
				add(name)
				add(surroundings[i])
			} else {
				add(surroundings[i], name)
			}
		}
	}
	return steps
}

// Player applies steps to a cluster.
type Player struct {
	Lab      *lab.Lab
	System   systems.System
	Recorder *history.Recorder
	// NewProgram is what each Upgrade installs on one more machine: first the nodes, then the gateways.
	NewProgram string

	leader   *lab.Machine
	upgraded int
}

func (p *Player) startAll() {
	for _, node := range p.Lab.Nodes {
		p.System.Start(node)
	}
	p.System.Start(p.Lab.Clients)
}

// Recover restarts processes as a service manager would, until the cluster is healthy.
func (p *Player) Recover() error {
	return lab.Retry(systems.Patience, func() (err error) {
		p.startAll()
		p.leader, err = p.System.Leader()
		return err
	})
}

// Play needs a healthy cluster, and leaves one.
func (p *Player) Play(step Step) error {
	random := rand.New(rand.NewSource(step.Seed))
	var scenes []*scene
	var running sync.WaitGroup
	for i, name := range step.Names {
		if i > 0 {
			time.Sleep(time.Duration(random.Int63n(int64(step.Duration))))
			step.HitsLeader, step.Duration = random.Intn(2) == 0, step.Duration/2
		}
		s := p.newScene(step, random.Int63())
		scenes = append(scenes, s)
		running.Go(func() {
			p.cause(name, s, len(step.Names) > 1)
			if i == len(step.Names)-1 {
				p.startAll()
			}
		})
	}
	running.Wait()
	for _, s := range scenes {
		if s.err != nil {
			return s.err
		}
	}
	return p.Recover()
}

func (p *Player) newScene(step Step, seed int64) *scene {
	s := &scene{Lab: p.Lab, system: p.System, random: rand.New(rand.NewSource(seed)), duration: step.Duration}
	for _, i := range s.random.Perm(len(p.Lab.Nodes)) {
		s.nodes = append(s.nodes, p.Lab.Nodes[i])
	}
	for (s.nodes[0] == p.leader) != step.HitsLeader {
		s.nodes = append(s.nodes[1:], s.nodes[0])
	}
	return s
}

func (p *Player) cause(name string, s *scene, overlaps bool) {
	fault := history.Fault{Name: name, Node: s.nodes[0].Number, HitsLeader: s.nodes[0] == p.leader, Begin: p.Recorder.Now(),
		HitsGateway: name == Gateway || name == Upgrade && p.upgraded == len(s.nodes),
		IsSevere:    overlaps || name == killMajority || name == cutAllPower || s.duration > 6*time.Second}
	fmt.Printf("%s %.3f s: %s, machine %d, leader %d, %v\n",
		time.Now().UTC().Format("15:04:05.000"), fault.Begin.Seconds(), name, fault.Node, p.leader.Number, s.duration)
	for _, k := range append(all(), kind{Upgrade, p.upgrade}) {
		if k.name == name {
			k.happen(s)
			fault.End = p.Recorder.Now()
			p.Recorder.AddFault(fault)
			return
		}
	}
	panic("no such fault: " + name)
}

func (p *Player) upgrade(s *scene) {
	kvd, machine := p.System.(*systems.Kvd), s.Clients
	if p.upgraded < len(s.Nodes) {
		machine = s.Nodes[p.upgraded]
	}
	p.upgraded++
	machine.Stop(syscall.SIGTERM)
	kvd.Install(machine, p.NewProgram)
	kvd.Start(machine)
	if machine == s.Clients {
		s.err = kvd.Finalize()
	}
}
