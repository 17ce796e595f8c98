package page

import (
	"strings"

	"report/history"
)

// Bug is a planted bug, and how it was caught.
type Bug struct {
	Name, Finding string
	CaughtBy      string // empty if it was not
	Faults        int    // of all runs that it took
}

// misdeeds says what each patch in ../planted does.
var misdeeds = map[string]string{
	"an answer before the sync":      "A node acknowledges writes that it has not synced to its disk, so a power cut loses them",
	"a stale read":                   "A leader answers reads without checking that it still leads, so it may return old values",
	"a forgotten vote":               "A node that restarts forgets its vote, so it may vote twice in one election",
	"a write that a gateway repeats": "The nodes forget that they have run a gateway's write, so it runs again after a failover",
	"a dropped job":                  "The nodes do not keep a popped job until the worker's gateway has it, so a failover drops the job",
	"a guess at retries":             "A gateway mistakes a new write for the retry of an identical one, and returns the old reply without running the write",
	"a pop after its nil":            "A blocking pop that has timed out and returned nil still takes the next job",
	"an unchecked miss":              "A node does not check for damage when it cannot find a key on disk, so it reports a damaged key as missing",
}

// symptoms word the findings that only planted bugs cause, or that have another cause there than a dropped write.
var symptoms = []effect{
	{"nodes: a changed vote", "A node's vote changed within one term"},
	{"nodes: a hidden key", "`GET` returned nil for a key that exists"},
	{".*: a repeated job", "A job that was pushed once appeared twice"},
	{".*: not linearizable", "No order of the requests could explain their replies"},
}

// Does says what the bug does.
func (b Bug) Does() string {
	if sentence, exists := misdeeds[b.Name]; exists {
		return sentence
	}
	return b.Name
}

// Check is the one that caught the bug.
func (b Bug) Check() string { return b.finding().Subject }

// Seen says what that check saw.
func (b Bug) Seen() string {
	for _, table := range [][]effect{symptoms, effects} {
		if place := placeIn(table, b.finding()); place >= 0 {
			return table[place].sentence
		}
	}
	return surprise(b.finding())
}

func (b Bug) finding() history.Finding {
	subject, kind, _ := strings.Cut(b.CaughtBy, ": ")
	return history.Finding{Subject: subject, Kind: kind}
}
