// The fault report: see README.md.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"report/lab"
	"report/runs"
)

const usage = `usage: report [OPTION...] all|page|short|demo|again FOLDER

  all           all runs; writes docs/fault-report.md
  page          writes that page again, from the last results
  short         one run of kvd, with each kind of fault once
  demo          one counter and one partition, on Valkey and on kvd
  again FOLDER  the plan of an earlier run, from its folder
`

func main() {
	build := flag.String("build", "build", "the folder that tests/report/prepare has filled")
	seed := flag.Int64("seed", time.Now().Unix(), "chooses the faults")
	only := flag.String("only", "", "for all: only the runs whose names match this regular expression, and no page")
	parallel := flag.Int("parallel", 4, "runs at a time")
	flag.Usage = func() {
		fmt.Fprint(os.Stderr, usage, "\n")
		flag.PrintDefaults()
	}
	flag.Parse()
	if flag.Arg(0) == "inside" {
		runs.Inside(flag.Arg(1))
		return
	}
	folder, err := filepath.Abs(*build)
	lab.Must(err)
	pattern, err := regexp.Compile(*only)
	commands := map[string]func(*runner){"all": (*runner).all, "page": (*runner).page, "short": (*runner).short, "demo": (*runner).demo,
		"again " + flag.Arg(1): func(r *runner) { r.again(flag.Arg(1)) }}
	command := commands[strings.Join(flag.Args(), " ")]
	if command == nil || err != nil || *parallel < 1 {
		flag.Usage()
		os.Exit(2)
	}
	if err := lab.Check(); err != nil {
		fmt.Fprintln(os.Stderr, "report:", err)
		os.Exit(77)
	}
	r := &runner{planner: planner{folder, *seed}, only: pattern, slots: make(chan struct{}, *parallel), began: time.Now()}
	if command(r); r.hasFailed.Load() {
		os.Exit(1)
	}
	if r.isUndecided.Load() {
		r.say("no violation was found, but not all histories of kvd were decided")
		os.Exit(3)
	}
}
