package page

import (
	"regexp"
	"sort"
	"strings"

	"report/history"
	"report/runs"
)

// effects say what an application sees of a finding, the worst one of each check first. A failover that drops writes can cause
// each of them, and Valkey's manual warns of that.
var effects = []struct{ finding, sentence string }{
	{"appends: a lost write", "An acknowledged write was lost"},
	{"appends: (incompatible order|lost update|G-single.*|G2.*|G.*-realtime)", "A transaction worked on data that was out of date, or later lost"},
	{"appends: incompatible order in a read", "A transaction that only read saw a write that was later lost"},
	{"counters: a (missing|repeated) increment", "A counter did not match its acknowledged increments"},
	{".*: a lost job", "An acknowledged job was lost"},
	{".*: a repeated job", "A job that a worker had taken came back"},
	{".*: a job that was not pending", "The server forgot that a worker had taken a job"},
	{".*: a lost job that was not acknowledged", "A worker got a job that then vanished, but its producer had no acknowledgement"},
	{"locks: two holders", "Two clients held one lock at once"},
	{"locks: not linearizable", "Replies about a lock contradicted each other, but no two holders overlapped"},
	{".*: not linearizable", "Replies about one key contradicted each other, as when a write is seen and then lost"},
}

// Failure is a row of the table that explains the failed checks of other systems.
type Failure struct{ Where, Seen, IsPromised string }

// effectOf returns a place in effects, or -1.
func effectOf(name string) int {
	for place, effect := range effects {
		if regexp.MustCompile("^(" + effect.finding + ")$").MatchString(name) {
			return place
		}
	}
	return -1
}

// isPromised says whether the system's manual rules out one of the effects.
func isPromised(system, check string) string {
	switch {
	case system != runs.Etcd:
		return "no"
	case check == "locks":
		return "not known"
	}
	return "yes"
}

// failures has the checks for each row. A finding without a sentence keeps its name, and is never hidden behind another.
func (all Runs) failures() map[Failure]map[string]bool {
	kinds, worst, rows := map[history.Finding]bool{}, map[string]int{}, map[Failure]map[string]bool{}
	add := func(check string, row Failure) {
		if rows[row] == nil {
			rows[row] = map[string]bool{}
		}
		rows[row][check] = true
	}
	for _, result := range all {
		for _, finding := range result.Findings {
			kinds[history.Finding{Subject: finding.Subject, Kind: finding.Kind}] = true
		}
	}
	for finding := range kinds {
		place := effectOf(finding.Subject + ": " + finding.Kind)
		if place < 0 {
			add(finding.Subject, Failure{Seen: "The check reported " + finding.Kind, IsPromised: "not known"})
		} else if other, exists := worst[finding.Subject]; !exists || place < other {
			worst[finding.Subject] = place
		}
	}
	for check, place := range worst {
		add(check, Failure{Seen: effects[place].sentence, IsPromised: isPromised(all.System(), check)})
	}
	return rows
}

// Failures explains each failed check of the other systems.
func (r Report) Failures() (rows []Failure) {
	places := map[Failure][]string{}
	add := func(title string, all Runs) {
		for row, checks := range all.failures() {
			if where := places[row]; title == runs.ValkeyWaitAOF && len(where) == 1 && where[0] == runs.Valkey+": "+list(checks) {
				where[0] = "Both Valkeys: " + list(checks)
			} else {
				places[row] = append(where, title+": "+list(checks))
			}
		}
	}
	for _, all := range r.Systems()[1:] {
		add(all.System(), all)
	}
	add("Clock jumps", r.Clocks)
	for row, where := range places {
		row.Where = strings.Join(where, ". ")
		rows = append(rows, row)
	}
	sort.Slice(rows, func(i, j int) bool { return rows[i].Where+rows[i].Seen < rows[j].Where+rows[j].Seen })
	return rows
}
