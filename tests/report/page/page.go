// Package page writes the report as a page of the manual.
package page

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"
	"time"

	"report/history"
	"report/runs"
	"report/systems"
)

//go:embed page.tmpl
var pageTemplate string

// Report is all that the page tells.
type Report struct {
	Seed                    int64
	Began                   time.Time
	Cores                   int
	Took                    time.Duration
	Compared, Clocks, Mixed Runs
	Bugs                    []Bug
}

// Runs adds up results.
type Runs []runs.Result

func (all Runs) sum(count func(runs.Result) int) (sum int) {
	for _, result := range all {
		sum += count(result)
	}
	return sum
}

func (all Runs) System() string  { return all[0].System }
func (all Runs) Version() string { return all[0].Version }
func (all Runs) Faults() int     { return all.sum(func(r runs.Result) int { return len(r.Faults) }) }
func (all Runs) Operations() int { return all.sum(func(r runs.Result) int { return r.Operations }) }
func (all Runs) Acknowledged() int {
	return all.sum(func(r runs.Result) int { return len(r.Kept) + len(r.Lost) })
}
func (all Runs) Lost() int       { return all.sum(func(r runs.Result) int { return len(r.Lost) }) }
func (all Runs) StaleReads() int { return all.sum(func(r runs.Result) int { return r.StaleReads }) }
func (all Runs) Violations() int {
	return all.sum(func(r runs.Result) int { return len(r.Findings) + len(r.Crashes) })
}

func (all Runs) Events(name string) int {
	return all.sum(func(r runs.Result) int { return r.Events[name] })
}

// eachFault gives a fault the time until the next one. That is for runs in which none overlap.
func (all Runs) eachFault(visit func(result runs.Result, fault history.Fault, until time.Duration)) {
	for _, result := range all {
		for i, fault := range result.Faults {
			until := time.Duration(math.MaxInt64)
			if i+1 < len(result.Faults) {
				until = result.Faults[i+1].Begin
			}
			visit(result, fault, until)
		}
	}
}

// Outage is the mean seconds without service, for one kind of fault or for all ("").
func (all Runs) Outage(name string) (mean float64) {
	count := 0.0
	all.eachFault(func(result runs.Result, fault history.Fault, until time.Duration) {
		if name == "" || fault.Name == name {
			count++
			mean += (result.Outage(fault.Begin, until).Seconds() - mean) / count
		}
	})
	return mean
}

// Failing counts the checks with a finding.
func (all Runs) Failing() int {
	subjects := map[string]bool{}
	for _, result := range all {
		for _, finding := range result.Findings {
			subjects[finding.Subject] = true
		}
	}
	return len(subjects)
}

// Undecided is empty if all histories were decided.
func (all Runs) Undecided() string {
	if count := all.sum(func(r runs.Result) int { return len(r.Undecided) }); count > 0 {
		return counted(count, "history", "histories") + " undecided"
	}
	return ""
}

// Summary names each kind of finding once.
func Summary(findings []history.Finding) string {
	kinds := map[string]bool{}
	for _, finding := range findings {
		kinds[finding.Subject+" ("+finding.Kind+")"] = true
	}
	return list(kinds)
}

func list(set map[string]bool) string {
	if len(set) == 0 {
		return "none"
	}
	return strings.Join(slices.Sorted(maps.Keys(set)), ", ")
}

// Systems has the compared runs of each system, kvd first.
func (r Report) Systems() (systems []Runs) {
	places := map[string]int{}
	for _, result := range r.Compared {
		if _, exists := places[result.System]; !exists {
			places[result.System], systems = len(systems), append(systems, nil)
		}
		systems[places[result.System]] = append(systems[places[result.System]], result)
	}
	return systems
}

// Kvd is all runs of kvd without a planted bug.
func (r Report) Kvd() Runs { return append(r.Systems()[0], r.Mixed...) }

func withCommas(number int) string {
	if number < 1000 {
		return fmt.Sprint(number)
	}
	return fmt.Sprintf("%s,%03d", withCommas(number/1000), number%1000)
}

func counted(number int, one, many string) string {
	if number == 1 {
		return "1 " + one
	}
	return withCommas(number) + " " + many
}

func (r Report) text() ([]byte, error) {
	settings := map[string][]string{"valkey": systems.ValkeySettings, "sentinel": systems.SentinelSettings}
	var text bytes.Buffer
	err := template.Must(template.New("").Funcs(template.FuncMap{"n": withCommas, "counted": counted,
		"settings": func(name string) []string { return settings[name] },
	}).Parse(pageTemplate)).Execute(&text, r)
	return text.Bytes(), err
}

// Write puts the page and its pictures into the manual's folder.
func (r Report) Write(folder string) error {
	for _, all := range []Runs{r.Compared, r.Clocks, r.Mixed} {
		for _, result := range all {
			if len(result.Kept) == 0 {
				return errors.New("a run has no figures: " + result.Name)
			}
		}
	}
	text, err := r.text()
	for name, content := range map[string][]byte{"fault-report.md": text,
		"pictures/fault-timeline.svg": drawTimeline(r.Systems()), "pictures/fault-outages.svg": drawOutages(r.Systems())} {
		if err == nil {
			err = os.WriteFile(filepath.Join(folder, name), content, 0o644)
		}
	}
	return err
}
