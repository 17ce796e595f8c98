package page

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"report/faults"
	"report/history"
	"report/runs"
)

func result(system string, findings ...string) runs.Result {
	r := runs.Result{System: system}
	for _, finding := range findings {
		subject, kind, _ := strings.Cut(finding, ": ")
		r.Findings = append(r.Findings, history.Finding{Subject: subject, Kind: kind})
	}
	return r
}

func expect(t *testing.T, r Report, isThere bool, parts ...string) {
	t.Helper()
	text, err := r.text()
	for _, part := range parts {
		if err != nil || strings.Contains(string(text), part) != isThere {
			t.Errorf("%q should be there: %v. %v\n%s", part, isThere, err, text)
		}
	}
}

func TestEachFailedCheckIsExplainedByItsWorstFinding(t *testing.T) {
	r := Report{Clocks: Runs{result(runs.ValkeyWaitAOF, "locks: not linearizable", "locks: two holders")}, Compared: Runs{
		result(runs.Kvd),
		result(runs.Valkey, "appends: incompatible order in a read", "appends: a lost write", "appends: G1b", "bank: a new kind"),
		result(runs.ValkeyWaitAOF, "appends: incompatible order in a read", "locks: not linearizable", "jobs: a lost job that was not acknowledged"),
		result(runs.Etcd, "appends: a lost write")}}
	expect(t, r, true, "| Valkey | appends | An acknowledged write was lost | no |", "| etcd | appends | An acknowledged write was lost | yes |",
		"| Valkey | appends | Only a part of a transaction was seen | not known |", "| Valkey | bank | The check reported a new kind | not known |",
		"| Valkey with WAITAOF | appends | A transaction that only read", "| Valkey with clock jumps | locks | Two clients",
		"| Valkey with WAITAOF | locks | Replies about a lock", "| Valkey with WAITAOF | jobs | A worker got a job")
	expect(t, r, false, "An acknowledged job")
}

func TestTheSameFailuresOfBothValkeysAreNamedOnce(t *testing.T) {
	r := Report{Compared: Runs{result(runs.Kvd), result(runs.Valkey, "appends: a lost write", "jobs: a lost job", "groups: a lost job"),
		result(runs.ValkeyWaitAOF, "appends: a lost write", "jobs: a lost job"), result(runs.Etcd)}}
	expect(t, r, true, "| Both Valkeys | appends | An acknowledged write", "| Valkey | groups, jobs | An acknowledged job",
		"| Valkey with WAITAOF | jobs | An acknowledged job")
}

func TestAnUndecidedHistoryIsNeitherAViolationNorAPass(t *testing.T) {
	r := withoutFindings()
	expect(t, r, true, "checked all", "**0 violations**")
	expect(t, r, false, "undecided")
	r.Compared[0].Undecided = []string{"queues:3"}
	expect(t, r, true, "**0 violations**", "**1 history undecided**", "The checks of kvd ran out of time, and left 1 history undecided.")
	expect(t, r, false, "checked all")
	r.Compared[0] = result(runs.Kvd, "bank: a wrong total")
	expect(t, r, true, "**1 violation**")
}

func withoutFindings() Report {
	return Report{Compared: Runs{result(runs.Kvd), result(runs.Valkey), result(runs.ValkeyWaitAOF), result(runs.Etcd)}}
}

func TestEachFaultIsExplainedOnce(t *testing.T) {
	caused, explained := []string{faults.Upgrade}, []string{}
	for _, step := range faults.OneByOne(1) {
		caused = append(caused, step.Names...)
	}
	for _, fault := range slices.Concat(machineFaults, networkFaults, additionalFaults) {
		explained = append(explained, fault.Name)
		expect(t, withoutFindings(), true, "| "+fault.Name+" | "+fault.Happens+" |")
	}
	slices.Sort(caused)
	slices.Sort(explained)
	if !slices.Equal(caused, explained) {
		t.Errorf("the faults are %q, but the page explains %q", caused, explained)
	}
}

func TestLostWritesStandBesideTheirFault(t *testing.T) {
	r := withoutFindings()
	r.Compared[1].Faults = []history.Fault{{Name: "unplug"}, {Name: "all apart", Begin: 10 * time.Second}}
	r.Compared[1].Lost = []time.Duration{9900 * time.Millisecond, 11 * time.Second}
	expect(t, r, true, "Valkey lost writes in [1 kind of fault]", "any other node | Valkey |", "from the clients | none |")
	expect(t, r, false, "kvd lost writes")
}

func TestEachPlantedBugIsExplained(t *testing.T) {
	patches, err := os.ReadDir("../planted")
	if err != nil || len(patches) != len(misdeeds) {
		t.Errorf("%d patches, but %d explanations. %v", len(patches), len(misdeeds), err)
	}
	for _, patch := range patches {
		if name := strings.ReplaceAll(strings.TrimSuffix(patch.Name(), ".patch"), "-", " "); misdeeds[name] == "" {
			t.Errorf("%q is not explained", name)
		}
	}
}

func TestABugIsShownWithWhatCaughtIt(t *testing.T) {
	r := withoutFindings()
	r.Bugs = []Bug{{Name: "a stale read", CaughtBy: "locks: not linearizable", Faults: 26}, {Name: "a forgotten vote", Faults: 520},
		{Name: "a dropped job", CaughtBy: "chains: a lost job", Faults: 52}, {Name: "a new bug", CaughtBy: "appends: a repeated write", Faults: 78}}
	expect(t, r, true, "old values | locks | No order of the requests could explain their replies | 26 |",
		"one election | **not caught** | Nothing that shows this bug | 520 |", "| chains | An acknowledged job was lost | 52 |",
		"| a new bug | appends | A write took effect twice | 78 |")
}
