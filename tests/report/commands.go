package main

import (
	"fmt"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"report/faults"
	"report/page"
	"report/runs"
)

const (
	mixedRuns      = 12
	mixedRounds    = 3
	upgradeRuns    = 2
	comparedRuns   = 2
	plantedRunsMax = 20
)

// runner carries out runs, several at a time.
type runner struct {
	planner
	only        *regexp.Regexp
	slots       chan struct{}
	began       time.Time
	running     sync.WaitGroup
	hasFailed   atomic.Bool
	isUndecided atomic.Bool // a history of kvd has neither passed nor failed
}

func (r *runner) say(format string, arguments ...any) {
	fmt.Printf("%7v  %s\n", time.Since(r.began).Round(time.Second), fmt.Sprintf(format, arguments...))
}

func (r *runner) fail(format string, arguments ...any) {
	r.hasFailed.Store(true)
	r.say("FAILED: "+format, arguments...)
}

func (r *runner) folder(plan runs.Plan) string {
	return filepath.Join(r.build, "report", "runs", plan.Name)
}

// start waits for a free slot.
func (r *runner) start(name string, work func()) {
	if !r.only.MatchString(name) {
		return
	}
	r.slots <- struct{}{}
	r.running.Go(func() {
		work()
		<-r.slots
	})
}

// run fails for any finding or crash of kvd, unless it is a build with a planted bug.
func (r *runner) run(plan runs.Plan) runs.Result {
	result, err := runs.Run(plan, r.folder(plan))
	if err != nil {
		r.fail("%v", err)
	}
	for _, key := range result.Undecided {
		r.say("UNDECIDED: %s: the search of %s ran out of time", r.folder(plan), key)
	}
	if plan.System != runs.Kvd || strings.HasPrefix(plan.Name, "planted") {
		return result
	}
	if len(result.Undecided) > 0 {
		r.isUndecided.Store(true)
	}
	for _, crash := range result.Crashes {
		r.fail("%s: %s", r.folder(plan), crash)
	}
	for i := 0; i < len(result.Findings) && i < 5; i++ {
		r.fail("%s: %.500s", r.folder(plan), fmt.Sprint(result.Findings[i]))
	}
	return result
}

func (r *runner) runAndTell(plan runs.Plan) runs.Result {
	result := r.run(plan)
	r.say("%s: %d faults, %d operations, findings: %s", plan.Name, len(result.Faults), result.Operations, page.Summary(result.Findings))
	return result
}

// startAll returns results that are complete after r.running.Wait().
func (r *runner) startAll(count int, plan func(number int) runs.Plan) page.Runs {
	results := make(page.Runs, count)
	for number := range results {
		one, result := plan(number), &results[number]
		r.start(one.Name, func() { *result = r.runAndTell(one) })
	}
	return results
}

// hunt runs a build with a planted bug until it is caught.
func (r *runner) hunt(bug *page.Bug) {
	for attempt := range plantedRunsMax {
		result := r.runAndTell(r.planted(*bug, attempt))
		bug.Faults += len(result.Faults)
		for _, finding := range result.Findings {
			if text := finding.Subject + ": " + finding.Kind; strings.Contains(text, bug.Finding) {
				bug.CaughtBy = text
				return
			}
		}
	}
	r.fail("%s was not caught", bug.Name)
}

func (r *runner) all() {
	r.say("seed %d. Each run takes some minutes, and keeps its files in %s", r.seed, r.folder(runs.Plan{}))
	report := page.Report{Seed: r.seed, Began: r.began, Cores: runtime.NumCPU(), Bugs: plantedBugs}
	systems := []string{runs.Kvd, runs.Valkey, runs.ValkeyWaitAOF, runs.Etcd}
	report.Compared = r.startAll(comparedRuns*len(systems), func(n int) runs.Plan { return r.compared(systems[n/comparedRuns], n%comparedRuns) })
	report.Clocks = r.startAll(1, func(int) runs.Plan { return r.alone("clocks", runs.ValkeyWaitAOF, faults.Clock) })
	r.running.Wait() // times are compared, so the busier runs come later
	for i := range report.Bugs {
		bug := &report.Bugs[i]
		r.start(r.planted(*bug, 0).Name, func() { r.hunt(bug) })
	}
	report.Mixed = r.startAll(mixedRuns+upgradeRuns, func(n int) runs.Plan {
		if n >= mixedRuns {
			return r.upgrade(n - mixedRuns)
		}
		return r.mixed(n, mixedRounds)
	})
	r.running.Wait()
	if report.Took = time.Since(r.began); r.only.String() == "" {
		runs.Save(r.resultsPath(), report)
		r.page()
	}
}

func (r *runner) resultsPath() string { return filepath.Join(r.build, "report", "runs", "all.json") }

func (r *runner) page() {
	var report page.Report
	err := runs.Load(r.resultsPath(), &report)
	if err == nil {
		err = report.Write("docs")
	}
	if err != nil {
		r.fail("no page: %v", err)
		return
	}
	r.say("docs/fault-report.md is written")
}

func (r *runner) short() {
	plan := r.mixed(0, 1)
	plan.Name = "short"
	r.runAndTell(plan)
}

func (r *runner) again(folder string) {
	var plan runs.Plan
	if err := runs.Load(filepath.Join(folder, "plan.json"), &plan); err != nil {
		r.fail("%v", err)
		return
	}
	plan.Name += "-again"
	r.runAndTell(plan)
}

func (r *runner) demo() {
	fmt.Println("One client counts for 9 s. The leader is cut off from the other two nodes for 6 s.")
	fmt.Println("Valkey has appendfsync always and min-replicas-to-write 1. The client sends no WAITAOF.")
	var results [2]runs.Result
	for i, system := range []string{runs.Valkey, runs.Kvd} {
		plan, result := r.alone("demo", system, faults.Isolate), &results[i]
		plan.Loads, plan.Clients, plan.LoadTime = []string{"counters"}, 1, 9*time.Second
		r.start(plan.Name, func() { *result = r.run(plan) })
	}
	if r.running.Wait(); r.hasFailed.Load() {
		return
	}
	const row = "%-28v %12v %8v %5v\n"
	fmt.Printf(row, "", "acknowledged", "counter", "lost")
	for i, title := range []string{results[0].Version + " with Sentinel", "kvd with its gateway"} {
		fmt.Printf(row, title, results[i].Counted, results[i].Sum, results[i].Counted-results[i].Sum)
	}
}
