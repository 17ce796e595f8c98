package page

import (
	"strings"
	"testing"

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
	expect(t, r, true, "| Valkey: appends | An acknowledged write was lost | no |", "| etcd: appends | An acknowledged write was lost | yes |",
		"| Valkey: appends | Only a part of a transaction was seen | not known |", "| Valkey: bank | The check reported a new kind | not known |",
		"| Valkey with WAITAOF: appends | A transaction that only read", "| Valkey with clock jumps: locks | Two clients",
		"| Valkey with WAITAOF: locks | Replies about a lock", "| Valkey with WAITAOF: jobs | A worker got a job")
	expect(t, r, false, "An acknowledged job")
}

func TestTheSameFailuresOfBothValkeysAreNamedOnce(t *testing.T) {
	r := Report{Compared: Runs{result(runs.Kvd), result(runs.Valkey, "appends: a lost write", "jobs: a lost job", "groups: a lost job"),
		result(runs.ValkeyWaitAOF, "appends: a lost write", "jobs: a lost job"), result(runs.Etcd)}}
	expect(t, r, true, "| Both Valkeys: appends | An acknowledged write", "| Valkey: groups, jobs. Valkey with WAITAOF: jobs | An acknowledged job")
}

func TestAnUndecidedHistoryIsNeitherAViolationNorAPass(t *testing.T) {
	r := Report{Compared: Runs{result(runs.Kvd), result(runs.Valkey), result(runs.ValkeyWaitAOF), result(runs.Etcd)}}
	expect(t, r, true, "checked all", "**0 violations**")
	expect(t, r, false, "undecided")
	r.Compared[0].Undecided = []string{"queues:3"}
	expect(t, r, true, "**0 violations**", "**1 history undecided**", "| 0, and 1 history undecided |")
	expect(t, r, false, "checked all")
	r.Compared[0] = result(runs.Kvd, "bank: a wrong total")
	expect(t, r, true, "**1 violation**")
}
