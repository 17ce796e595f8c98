package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"report/faults"
	"report/loads"
	"report/page"
	"report/runs"
	"report/systems"
)

// planner makes the plans of all runs from one seed.
type planner struct {
	build string
	seed  int64
}

// smallFiles make checkpoints, snapshots and full disks happen within seconds.
var smallFiles = []string{"--checkpoint-log-bytes=256KiB", "--log-tail-bytes=1MiB", "--disk-reserve=1MiB", "--scrub-pause=200ms"}

// plantedBugs are the builds that `prepare` makes, with some words of the finding that each must cause.
var plantedBugs = []page.Bug{
	{Name: "an answer before the sync", Finding: "a lost write"},
	{Name: "a stale read", Finding: "not linearizable"},
	{Name: "a forgotten vote", Finding: "a changed vote"},
	{Name: "a write that a gateway repeats", Finding: "a repeated"},
	{Name: "a dropped job", Finding: " job"},
	{Name: "a guess at retries", Finding: "retries: not linearizable"},
	{Name: "a pop after its nil", Finding: "polls: not linearizable"},
	{Name: "an unchecked miss", Finding: "a hidden key"},
}

func (p planner) program(name string) string { return filepath.Join(p.build, "report", name) }

func fileName(words ...any) string {
	return strings.Join(strings.Fields(strings.ToLower(fmt.Sprintln(words...))), "-")
}

func (p planner) plan(name, system string) runs.Plan {
	return runs.Plan{Name: name, System: system, Program: p.program(fileName(strings.Fields(system)[0])),
		ClockLibrary: p.program("jumping_clock.so"), Nodes: 3, Loads: loads.All, Clients: loads.Clients, Speed: 1, Rest: 200 * time.Millisecond}
}

// mixed is kvd under short faults that overlap. The number chooses the size of the cluster, its settings and its load.
func (p planner) mixed(number, rounds int) runs.Plan {
	plan := p.plan(fileName("mixed", number), runs.Kvd)
	plan.Steps = faults.Mixed(p.seed*1000+int64(number), rounds)
	if number%3 == 2 {
		plan.Nodes = 5
	}
	if number%4 != 3 {
		plan.Settings = append(plan.Settings, smallFiles...)
	}
	if number%4 == 1 {
		plan.Speed = 5
	}
	if number%5 == 4 {
		plan.Settings = append(plan.Settings, "--leader-reads=lease")
	}
	if number%7 == 6 {
		plan.Settings = append(plan.Settings, "--io-threads=2")
	}
	return plan
}

// upgrade begins with the last release, and has other faults between its steps.
func (p planner) upgrade(number int) runs.Plan {
	plan := p.mixed(100+number, 1)
	plan.Name, plan.Program, plan.NewProgram = fileName("upgrade", number), p.program(systems.Released), plan.Program
	plan.Settings, plan.Loads = smallFiles, loads.Released
	var steps []faults.Step
	for i, step := range plan.Steps {
		if i%2 == 0 && i/2 <= plan.Nodes {
			steps = append(steps, faults.Step{Names: []string{faults.Upgrade}})
		}
		steps = append(steps, step)
	}
	plan.Steps = steps
	return plan
}

// compared has the same faults for each system. Only kvd has gateways, and etcd's clock cannot be set, so those are left out.
func (p planner) compared(system string, number int) runs.Plan {
	plan := p.plan(fileName("compared", system, number), system)
	plan.Rest = 2 * time.Second
	for _, step := range faults.OneByOne(p.seed*1000 + int64(number)) {
		if step.Names[0] != faults.Gateway && step.Names[0] != faults.Clock {
			plan.Steps = append(plan.Steps, step)
		}
	}
	if system == runs.Etcd {
		plan.Loads = loads.Common
	}
	return plan
}

// alone is one fault of the leader.
func (p planner) alone(name, system, fault string) runs.Plan {
	plan := p.plan(fileName(name, system), system)
	plan.Steps, plan.Rest = []faults.Step{{Names: []string{fault}, HitsLeader: true, Duration: 6 * time.Second, Seed: p.seed}}, 2*time.Second
	return plan
}

// planted is an ordinary mixed run, of a build with a bug.
func (p planner) planted(bug page.Bug, attempt int) runs.Plan {
	plan := p.mixed(attempt, 1)
	plan.Name, plan.Program = fileName("planted", bug.Name, attempt), p.program(fileName(bug.Name))
	return plan
}
