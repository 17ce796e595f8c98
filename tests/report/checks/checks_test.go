package checks

import (
	"fmt"
	"math/rand"
	"sort"
	"strconv"
	"strings"
	"testing"
	"time"

	"report/history"
)

// parse reads operations such as "0-5 cas v=2 e=1 s=1 ?", with semicolons between them. Times are in tenths of a second.
// "?" is an unknown outcome, and "!" a failure. "1+7" appends 7 to list 1, and "1:5,7" reads that list.
func parse(load, text string) (ops []history.Op) {
	numbers := func(text string) (list []int) {
		for _, word := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' }) {
			number, _ := strconv.Atoi(word)
			list = append(list, number)
		}
		return list
	}
	for part := range strings.SplitSeq(text, ";") {
		words := strings.Fields(part)
		times := numbers(strings.Replace(words[0], "-", ",", 1))
		op := history.Op{Load: load, Kind: words[1], Outcome: history.OK,
			Begin: time.Duration(times[0]) * time.Second / 10, End: time.Duration(times[1]) * time.Second / 10}
		for _, word := range words[2:] {
			switch fields := (map[byte]*int{'v': &op.Value, 'e': &op.Expected, 's': &op.Seen}); {
			case len(word) == 1:
				op.Outcome = map[string]history.Outcome{"?": history.Unknown, "!": history.Failed}[word]
			case word == history.Gateway:
				op.Route = word
			case word == "timeout" || word == "EOF":
				op.Error = word
			case word[1] == '+':
				op.Steps = append(op.Steps, history.Step{Key: int(word[0] - '0'), Value: numbers(word[2:])[0]})
			case word[1] == ':':
				op.Steps = append(op.Steps, history.Step{Key: int(word[0] - '0'), List: numbers(word[2:])})
			case word[0] == 'k':
				op.Key = word[2:]
			case word[0] == 'l':
				op.List = numbers(word[2:])
			default:
				*fields[word[0]] = numbers(word[2:])[0]
			}
		}
		ops = append(ops, op)
	}
	return ops
}

// Each case has the finding that it must cause. "" is a history that one server could have produced.
var cases = map[string][][2]string{
	"registers": {
		{"", "0-9 write v=1; 1-2 read s=0; 3-4 read s=1"},
		{"", "0-1 write v=1; 2-3 write v=2 ?; 4-5 read s=1; 8-9 read s=2"},
		{"", "0-1 write v=1; 2-3 write v=2 ?; 4-5 read ?; 6-7 cas v=3 e=9 s=1; 8-9 read s=1"},
		{"not linearizable", "0-1 write v=1; 2-3 write v=2; 4-5 read s=1"},
		{"not linearizable", "0-1 write v=1; 2-3 write v=2 ?; 4-5 read s=2; 6-7 read s=1"},
		{"not linearizable", "0-1 read s=1; 2-3 write v=1 ?"},
		{"not linearizable", "0-1 write v=1 !; 2-3 read s=1"},
		{"not linearizable", "0-1 write v=1; 2-5 cas v=2 e=1 s=1; 2-5 cas v=3 e=1 s=1"},
		{"not linearizable", "0-1 write v=1; 2-3 cas v=2 e=9 ?; 4-5 read s=2"},
	},
	"locks": {
		{"", "0-1 lock v=1; 2-3 lock v=2 s=1; 4-5 unlock v=1 s=1; 6-7 lock v=3; 26-27 lock v=4; 28-29 unlock v=3 s=4"},
		{"", "0-1 lock v=1; 2-3 unlock v=1 ?; 4-5 lock v=2 ?; 6-7 lock v=3 s=2"},
		{"not linearizable", "0-1 lock v=1; 2-30 lock v=2; 3-4 lock v=3 s=2"},
		{"not linearizable", "0-1 lock v=1; 18-19 lock v=2"},
		{"two holders", "0-1 lock v=1; 2-3 lock v=2; 4-5 unlock v=1 s=2"},
		{"not linearizable", "0-1 lock v=1; 2-3 lock v=2 ?; 4-5 lock v=3 s=2"},
		{"not linearizable", "0-1 lock v=1; 21-22 unlock v=1; 23-24 lock v=2 s=1"},
		{"not linearizable", "0-1 lock v=1; 100-101 final s=1"},
	},
	"queues": {
		{"", "0-3 push v=1 s=2; 0-3 push v=2 s=1; 4-5 pop s=2; 8-9 final l=1"},
		{"", "0-1 push v=1 s=1; 2-3 pop ?; 2-3 pop ?; 4-5 push v=2 ?; 8-9 final"},
		{"not linearizable", "0-1 push v=1 s=1; 2-3 push v=2 s=2; 4-5 pop s=2; 8-9 final l=1"},
		{"not linearizable", "0-1 push v=1 s=1; 2-3 pop s=1; 2-3 pop s=1; 8-9 final"},
		{"not linearizable", "0-1 push v=1 s=1; 2-3 pop !; 8-9 final"},
	},
	"retries": {
		{"", "0-1 push v=1 ?; 2-3 push v=1 s=1; 8-9 final l=1"},
		{"", "0-1 push v=1 ?; 2-3 read; 4-5 push v=1 s=1; 8-9 final l=1,1"},
		{"not linearizable", "0-1 push v=1 ?; 2-3 read l=1; 4-5 push v=1 s=1; 8-9 final l=1"},
	},
	"polls": {
		{"", "0-1 pop; 2-3 push v=1 s=1; 4-5 read l=1; 6-7 pop s=1; 8-9 final"},
		{"not linearizable", "0-1 pop; 2-3 push v=1 s=1; 4-5 read; 8-9 final l=1"},
	},
	"chains": {
		{"", "0-1 push v=1; 0-1 push v=2; 2-5 move k=moved:0 s=1; 2-3 pass k=passed:0 s=1; 8-9 final k=passed:0 l=1; 8-9 final k=chains l=2"},
		{"a job that its worker was not told of", "0-1 push v=1; 2-3 move k=moved:0; 4-5 pass k=passed:0 s=1; 8-9 final k=passed:0 l=1"},
		{"a job that its worker was not told of", "0-1 push v=1; 2-3 move k=moved:0 s=1; 8-9 final k=passed:0 l=1"},
		{"a repeated job", "0-1 push v=1; 2-3 move k=moved:0 ?; 4-5 pass k=passed:0 s=1; 8-9 final k=passed:0 l=1; 8-9 final k=chains l=1"},
	},
	"appends": {
		{"", "0-5 txn 1+1 2:2; 0-5 txn 2+2 1:; 6-7 txn 1+3 ?; 8-9 final 1:1 2:2"},
		{"", "0-1 txn 1+1 ?; 2-3 txn 1: 1+2 1:2; 8-9 final 1:2,1"},
		{"G0", "0-5 txn 1+1 2+2; 0-5 txn 1+3 2+4; 8-9 final 1:1,3 2:4,2"},
		{"G1a", "0-1 txn 1+1 !; 2-3 txn 1:1; 8-9 final 1:"},
		{"G1b", "0-5 txn 1+1 1+2; 0-5 txn 1:1; 8-9 final 1:1,2"},
		{"G1c", "0-5 txn 1+1 2:2; 0-5 txn 2+2 1:1; 8-9 final 1:1 2:2"},
		{"G-single", "0-5 txn 1+1 2+2; 0-5 txn 1:1 2:; 8-9 final 1:1 2:2"},
		{"G2", "0-5 txn 1: 2+1; 0-5 txn 2: 1+2; 8-9 final 1:2 2:1"},
		{"G0-realtime", "0-1 txn 1+1; 2-3 txn 1+2; 8-9 final 1:2,1"},
		{"G1c-realtime", "0-1 txn 1:1; 2-3 txn 1+1; 8-9 final 1:1"},
		{"G-single-realtime", "0-1 txn 1+1; 2-3 txn 2:; 4-5 txn 1:; 8-9 final 1:1 2:"},
		{"lost update", "0-5 txn 1: 1+1; 0-5 txn 1: 1+2; 8-9 final 1:1,2"},
		{"internal", "0-1 txn 1+1 1:; 8-9 final 1:1"},
		{"incompatible order", "0-1 txn 1+1 ?; 2-3 txn 1:1 2+2; 8-9 final 1: 2:2"},
		{"incompatible order in a read", "0-5 txn 1+1; 0-5 txn 1+2; 0-5 txn 1:2; 8-9 final 1:1,2"},
		{"a lost write", "0-1 txn 1+1; 8-9 final 1:"},
		{"half a transaction", "0-1 txn 1+1 2+2 ?; 8-9 final 1:1 2:"},
		{"a repeated write", "0-1 txn 1+1; 8-9 final 1:1,1"},
		{"a value from nowhere", "8-9 final 1:1"},
	},
	"bank": {
		{"", "0-1 read e=5 l=2,3"},
		{"a wrong total", "0-1 read e=5 l=2,2"},
		{"an overdraft", "0-1 read e=5 l=-1,6"},
	},
	"counters": {
		{"", "0-1 count v=2 l=1,1,2,2; 2-3 count v=2 ?; 4-5 count v=1 l=4,4; 8-9 final s=5"},
		{"", "0-1 count v=1 l=-1,0,1,-1; 8-9 final s=1"},
		{"a repeated increment", "0-1 count v=1 l=1,1,-1,1; 8-9 final s=2"},
		{"a missing increment", "0-1 count v=2 l=1,1,2,2; 8-9 final s=1"},
		{"a repeated increment", "0-1 count v=1 ?; 2-3 count v=1 !; 8-9 final s=2"},
		{"an unknown outcome", "0-1 count v=1 ? gateway"},
		{"an unknown outcome", "0-600 count v=1 ? gateway"},
	},
	"jobs": {
		{"", "0-1 push v=1; 0-1 push v=2; 0-1 push v=3; 2-3 pop s=1; 2-3 move k=w ?; 8-9 final k=w l=2; 8-9 final k=jobs l=3"},
		{"", "0-1 push v=1; 2-3 pop ?"},
		{"a lost job", "0-1 push v=1; 2-3 move k=w ?"},
		{"a lost job", "0-1 push v=1; 0-1 push v=2; 2-3 pop ?"},
		{"a lost job", "0-1 pop ?; 900-901 push v=1"},
		{"a lost job", "0-1 push v=1; 800-801 pop; 900-901 pop ?"},
		{"", "0-1 push v=1; 900-901 pop ?"},
		{"", "0-900 pop ?; 10-12 pop ?; 11-12 push v=1; 898-899 push v=2"},
		{"a lost job that was not acknowledged", "0-1 push v=1 ?; 2-3 move k=w s=1; 8-9 final k=w"},
		{"a stuck job", "0-1 push v=1; 800-801 pop; 900-901 final k=jobs l=1"},
		{"a repeated job", "0-1 push v=1; 2-3 pop s=1; 8-9 final k=jobs l=1"},
		{"a refused job", "0-1 push v=1 !; 2-3 pop s=1"},
		{"a job that its worker was not told of", "0-1 push v=1; 8-9 final k=w l=1"},
	},
	"groups": {
		{"", "0-1 add v=1; 0-1 add v=2; 2-3 take k=c l=1; 4-5 ack v=1 ?; 6-7 take k=c ?; 8-9 final k=c l=2"},
		{"a lost job", "0-1 add v=1; 2-3 take k=c l=1; 4-5 ack v=1 s=0"},
		{"a job that was not pending", "0-1 add v=1; 2-3 take k=c l=1; 4-5 ack v=1 s=0; 8-9 final k=c l=1"},
		{"a repeated job", "0-1 add v=1; 2-3 take k=c l=1; 4-5 ack v=1 s=1; 8-9 final k=c l=1"},
		{"a repeated job", "0-1 add v=1; 2-3 take k=c l=1; 4-5 take k=d l=1; 8-9 final k=d l=1"},
	},
	"messages": {
		{"", "0-9 listen l=2 gateway; 1-2 publish k=all v=1 ?; 3-4 publish k=all v=2; 5-6 publish k=all v=3"},
		{"a lost message", "0-9 listen l=2 gateway; 1-2 publish k=all v=1; 3-4 publish k=all v=2"},
		{"a repeated message", "0-9 listen l=1,1; 1-2 publish k=all v=1"},
		{"messages out of order", "0-9 listen l=2,1; 1-2 publish k=all v=1; 3-4 publish k=all v=2"},
		{"an overtaken message", "0-9 listen l=1,2 gateway; 1-2 publish k=all v=2; 3-4 publish k=all v=1"},
		{"a lost message", "0-200 listen gateway timeout; 1-2 publish k=all v=1"},
		{"a message that passed a subscription", "0-1 await v=1 gateway"},
		{"a lost subscription", "0-9 listen gateway EOF"},
		{"a message of another channel", "0-9 listen l=1; 1-2 publish k=other v=1"},
		{"a refused message", "0-9 listen l=1; 1-2 publish k=all v=1 !"},
	},
}

func TestEachHistoryGetsItsVerdict(t *testing.T) {
	for load := range checks {
		if len(cases[load]) == 0 {
			t.Errorf("%s has no cases", load)
		}
		for _, c := range cases[load] {
			verdict := Judge(parse(load, c[1]), nil)
			kinds := map[string]bool{"": len(verdict.Findings) == 0}
			for _, finding := range verdict.Findings {
				kinds[finding.Kind] = true
			}
			if !kinds[c[0]] || kinds["not linearizable"] != (len(verdict.Pictures) > 0) {
				t.Errorf("%s: %s: wanted %q, got %v", load, c[1], c[0], verdict.Findings)
			}
		}
	}
}

// Porcupine needs no theory of anomalies: it tries the orders. Here each transaction runs on a snapshot, which is sometimes old.
func TestTheCheckOfAppendsAgreesWithPorcupine(t *testing.T) {
	random, verdicts := rand.New(rand.NewSource(1)), map[bool]int{}
	for range 2000 {
		ops := randomAppends(random)
		theirs := Verdict{Pictures: map[string][]byte{}}
		linearize(&theirs, ops, func(state [2]string, op *history.Op) (bool, [2]string) {
			for _, step := range op.Steps {
				if step.Value != 0 {
					state[step.Key] += fmt.Sprint(" ", step.Value)
				} else if op.Outcome == history.OK && fmt.Sprint(step.List) != fmt.Sprint(strings.Fields(state[step.Key])) {
					return false, state
				}
			}
			return true, state
		})
		if ours := Judge(ops, nil); (ours.Findings == nil) != (theirs.Findings == nil) {
			t.Fatalf("%+v: %v, but Porcupine says %v", ops, ours.Findings, theirs.Findings)
		}
		verdicts[theirs.Findings == nil]++
	}
	if verdicts[true] < 200 || verdicts[false] < 200 {
		t.Errorf("both verdicts must be common: %v", verdicts)
	}
}

func randomAppends(random *rand.Rand) (ops []history.Op) {
	var now, before [2][]int
	for i := range 6 {
		begin := time.Duration(2*i + random.Intn(6))
		op, view := history.Op{Load: "appends", Begin: begin, End: begin + time.Duration(random.Intn(6)), Outcome: history.OK}, now
		if random.Intn(4) == 0 {
			view = before
		}
		if before = now; random.Intn(6) == 0 {
			op.Outcome = history.Unknown
		}
		for j := 1 + random.Intn(3); j > 0; j-- {
			key, value := random.Intn(2), 10*i+j
			if random.Intn(2) == 0 {
				op.Steps = append(op.Steps, history.Step{Key: key, List: view[key]})
				continue
			}
			op.Steps = append(op.Steps, history.Step{Key: key, Value: value})
			view[key], now[key] = append(append([]int(nil), view[key]...), value), append(now[key], value)
		}
		ops = append(ops, op)
	}
	sort.Slice(ops, func(i, j int) bool { return ops[i].Begin < ops[j].Begin })
	return append(ops, history.Op{Load: "appends", Kind: history.Final, Begin: 100, End: 100, Outcome: history.OK,
		Steps: []history.Step{{Key: 0, List: now[0]}, {Key: 1, List: now[1]}}})
}

func TestALostWriteIsNeitherServiceNorAStaleRead(t *testing.T) {
	f := Measure(parse("appends", "0-1 txn 1+1; 2-3 txn 1:; 4-5 txn 1+2; 6-7 txn 1:1; 10-11 txn 1+3; 11-12 txn 1+4; 22-23 txn 1+5 !; 30-31 final 1:1,3,4"))
	if len(f.Kept) != 3 || len(f.Lost) != 1 || f.StaleReads != 1 || f.Outage(0, time.Hour) != 2*time.Second {
		t.Errorf("%+v", f)
	}
}

func TestElleGetsANewProcessAfterAnUnknownOutcome(t *testing.T) {
	const wanted = `{:index 0, :time 0, :type :invoke, :process 0, :f :txn, :value [[:append 1 5]]}
{:index 1, :time 100000000, :type :info, :process 0, :f :txn, :value [[:append 1 5]]}
{:index 2, :time 200000000, :type :invoke, :process 1, :f :txn, :value [[:append 1 6] [:r 1 nil]]}
{:index 3, :time 300000000, :type :ok, :process 1, :f :txn, :value [[:append 1 6] [:r 1 [5 6]]]}
`
	if got := string(history.EDN(parse("appends", "0-1 txn 1+5 ?; 2-3 txn 1+6 1:5,6"))); got != wanted {
		t.Error(got)
	}
}
