package page

import (
	"cmp"
	"regexp"
	"slices"

	"report/history"
	"report/runs"
)

// effect says what an application sees of a finding.
type effect struct{ finding, sentence string }

// effects are those that a failover can cause if it drops writes, as Valkey's manual warns. The worst one of each check comes first.
var effects = []effect{
	{"appends: a lost write", "An acknowledged write was lost"},
	{"appends: (incompatible order|lost update|G-single.*|G2.*|G.*-realtime)", "A transaction worked on data that was out of date, or later lost"},
	{"appends: incompatible order in a read", "A transaction that only read saw a write that was later lost"},
	{"counters: a (missing|repeated) increment", "A counter did not match its acknowledged increments"},
	{".*: a lost job", "An acknowledged job was lost"},
	{".*: a repeated job", "A job that a worker had taken came back"},
	{".*: a job that was not pending", "The server forgot that a worker had taken a job"},
	{".*: a lost job that was not acknowledged", "A worker got a job that then vanished, but whose push had never been acknowledged"},
	{"locks: two holders", "Two clients held one lock at once"},
	{"locks: not linearizable", "Replies about a lock contradicted each other, but no two holders overlapped"},
	{".*: not linearizable", "Replies about one key contradicted each other, as when a write is seen and then lost"},
}

// surprises are not explained by dropped writes. Someone has to read the history, because the fault may be the test's own.
var surprises = []effect{
	{"appends: (half a transaction|G1b)|bank: a wrong total", "Only a part of a transaction was seen"},
	{"appends: (G0|G1c|internal)|bank: an overdraft", "Transactions behaved as if they had not run one at a time"},
	{"appends: a repeated write", "A write took effect twice"},
	{"appends: G1a|.*: a refused (job|message)", "A write that was refused took effect"},
	{".*: a (value|job) from nowhere", "A client got data that nobody had written"},
	{".*: a stuck job", "A job stayed in its queue while a worker waited"},
	{".*: a job that its worker was not told of", "A job left its queue, and no worker got it"},
	{"messages: .*", "A subscriber missed a message, or got it twice, out of order or by mistake"},
	{".*: an unexpected reply", "A client got a reply that the test does not know"},
	{"nodes: no recovery|.*: no final read", "The cluster did not serve again in time"},
	{"clients: no success", "One kind of request never succeeded"},
}

// Failure is a row of the table that explains the failed checks of other systems.
type Failure struct{ System, Checks, Seen, IsPromised string }

// placeIn returns the place of a finding's effect, or -1.
func placeIn(table []effect, finding history.Finding) int {
	for place, effect := range table {
		if regexp.MustCompile("^(" + effect.finding + ")$").MatchString(finding.Subject + ": " + finding.Kind) {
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

// surprise has a sentence for a finding that is not in effects.
func surprise(finding history.Finding) string {
	if place := placeIn(surprises, finding); place >= 0 {
		return surprises[place].sentence
	}
	return "The check reported " + finding.Kind
}

// failures has the checks for each row. A surprise is never hidden behind another finding.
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
		place := placeIn(effects, finding)
		if place < 0 {
			add(finding.Subject, Failure{Seen: surprise(finding), IsPromised: "not known"})
		} else if other, exists := worst[finding.Subject]; !exists || place < other {
			worst[finding.Subject] = place
		}
	}
	for check, place := range worst {
		add(check, Failure{Seen: effects[place].sentence, IsPromised: isPromised(all.System(), check)})
	}
	return rows
}

// Failures explains each failed check of the other systems. A row that both Valkeys have is given once.
func (r Report) Failures() (rows []Failure) {
	add := func(system string, all Runs) {
		for row, checks := range all.failures() {
			row.System, row.Checks = runs.Valkey, list(checks)
			if place := slices.Index(rows, row); system == runs.ValkeyWaitAOF && place >= 0 {
				rows[place].System = "Both Valkeys"
			} else {
				row.System = system
				rows = append(rows, row)
			}
		}
	}
	for _, all := range r.Systems()[1:] {
		add(all.System(), all)
	}
	add("Valkey with clock jumps", r.Clocks)
	slices.SortFunc(rows, func(a, b Failure) int {
		return cmp.Or(cmp.Compare(a.System, b.System), cmp.Compare(a.Checks, b.Checks), cmp.Compare(a.Seen, b.Seen))
	})
	return rows
}
