// Package runs puts one cluster, its clients and its faults together.
package runs

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"report/checks"
	"report/faults"
	"report/history"
	"report/lab"
	"report/loads"
	"report/systems"
)

// The systems under test.
const (
	Kvd           = "kvd"
	Valkey        = "Valkey"
	ValkeyWaitAOF = "Valkey with WAITAOF"
	Etcd          = "etcd"
)

// Plan describes one run.
type Plan struct {
	Name         string
	System       string
	Program      string
	NewProgram   string // for an upgrade
	ClockLibrary string
	Settings     []string // of kvd
	Nodes        int
	Loads        []string
	Clients      int // for each load
	Speed        int // of the clients; 1 is about 300 operations a second in all
	Steps        []faults.Step
	Rest         time.Duration // before each step, and after the last one
	LoadTime     time.Duration // if set, the clients end after it
}

// Result is what a run has shown.
type Result struct {
	Plan
	checks.Figures
	Version    string
	Operations int // that succeeded
	Faults     []history.Fault
	Findings   []history.Finding
	Undecided  []string // see checks.Verdict
	Crashes    []string
	Events     map[string]int // how often kvd has logged each of loggedEvents
}

// loggedEvents show that the faults have had an effect.
var loggedEvents = map[string]string{"elections": " role=leader ", "snapshots": "event=snapshot-installed"}

// Run carries out a plan in a process of its own, which calls Inside. The folder gets the histories and the logs.
func Run(plan Plan, folder string) (result Result, err error) {
	lab.Must(os.RemoveAll(folder))
	lab.Must(os.MkdirAll(folder, 0o755))
	Save(filepath.Join(folder, "plan.json"), plan)
	log, err := os.Create(filepath.Join(folder, "faults.log"))
	lab.Must(err)
	defer log.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Minute)
	defer cancel()
	command := exec.CommandContext(ctx, "/proc/self/exe", "inside", folder)
	command.Stdout, command.Stderr = log, log
	if err := lab.RunIsolated(command); err != nil {
		return result, fmt.Errorf("%s did not run to its end (%w): see %s", plan.Name, err, log.Name())
	}
	err = Load(filepath.Join(folder, "result.json"), &result)
	return result, err
}

// Inside is the process of a run.
func Inside(folder string) {
	var result Result
	lab.Must(Load(filepath.Join(folder, "plan.json"), &result.Plan))
	machines, recorder := lab.New(folder, result.Nodes, result.ClockLibrary), history.NewRecorder()
	player := faults.Player{Lab: machines, System: result.newSystem(machines, recorder), Recorder: recorder, NewProgram: result.NewProgram}
	unread := result.play(&player)
	result.Version = player.System.Version()
	for _, machine := range append(machines.Nodes, machines.Clients) {
		machine.Stop(syscall.SIGKILL)
		result.Crashes = append(result.Crashes, machine.Crashes...)
	}
	var ops []history.Op
	ops, result.Faults, result.Findings = recorder.Take()
	write(filepath.Join(folder, "history.json"), history.JSON(ops))
	write(filepath.Join(folder, "appends.edn"), history.EDN(ops))
	result.judge(ops, unread, folder)
	result.countEvents(folder)
	Save(filepath.Join(folder, "result.json"), result)
}

func (p Plan) newSystem(machines *lab.Lab, recorder *history.Recorder) systems.System {
	switch p.System {
	case Kvd:
		return systems.NewKvd(machines, recorder, p.Program, p.Settings)
	case Etcd:
		return systems.NewEtcd(machines, p.Program)
	}
	return systems.NewValkey(machines, p.Program, p.System == ValkeyWaitAOF)
}

// play returns the loads that have no final read.
func (p Plan) play(player *faults.Player) (unread map[string]bool) {
	lab.Must(player.Recover())
	running, err := loads.Start(player.System, player.Recorder, p.Loads, p.Clients, p.Speed)
	lab.Must(err)
	if p.LoadTime > 0 {
		time.AfterFunc(p.LoadTime, running.Stop)
	}
	time.Sleep(p.Rest)
	for _, step := range p.Steps {
		if err := player.Play(step); err != nil {
			player.Recorder.AddFinding(history.Finding{Subject: "nodes", Kind: "no recovery", Detail: err.Error()})
			break
		}
		time.Sleep(p.Rest)
	}
	return running.Finish()
}

func (r *Result) judge(all []history.Op, unread map[string]bool, folder string) {
	var ops []history.Op
	for _, op := range all {
		if !unread[op.Load] {
			ops = append(ops, op)
		}
	}
	verdict := checks.Judge(ops, r.Faults)
	r.Figures, r.Findings = checks.Measure(ops), append(verdict.Findings, r.Findings...)
	r.Undecided = verdict.Undecided
	for key, page := range verdict.Pictures {
		write(filepath.Join(folder, strings.ReplaceAll(key, ":", "-")+".html"), page)
	}
	successes := map[string]int{}
	for _, op := range ops {
		name := fmt.Sprintf("%s by %s, %s", op.Kind, op.Route, op.Load)
		successes[name] += 0
		if op.Outcome == history.OK {
			successes[name]++
			r.Operations++
		}
	}
	for name, count := range successes {
		if count == 0 { // an empty history would pass any check
			r.Findings = append(r.Findings, history.Finding{Subject: "clients", Kind: "no success", Detail: name})
		}
	}
}

func (r *Result) countEvents(folder string) {
	r.Events = map[string]int{}
	for node := 1; node <= r.Nodes && r.System == Kvd; node++ {
		log, err := os.ReadFile(filepath.Join(folder, fmt.Sprint(node, "-kvd.log")))
		lab.Must(err)
		for name, text := range loggedEvents {
			r.Events[name] += bytes.Count(log, []byte(text))
		}
	}
}

func write(path string, content []byte) { lab.Must(os.WriteFile(path, content, 0o644)) }

// Save writes JSON.
func Save(path string, value any) {
	text, err := json.MarshalIndent(value, "", " ")
	lab.Must(err)
	write(path, text)
}

// Load reads what Save has written.
func Load(path string, value any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, value)
}
