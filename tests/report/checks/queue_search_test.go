package checks

import (
	"math/rand"
	"sort"
	"testing"
	"time"

	"report/history"
)

// randomQueue is a history of one server. So many operations in a row have an unknown outcome, and some of them no effect.
func randomQueue(random *rand.Rand, count, doubts, values int) (ops []history.Op) {
	var items []int
	fault := random.Intn(count - doubts)
	for i := range count {
		at := time.Duration(10 + 2*i)
		op := history.Op{Load: "queues", Kind: "pop", Outcome: history.OK,
			Begin: at - time.Duration(random.Intn(4)), End: at + time.Duration(random.Intn(4))}
		before := items
		if random.Intn(2) == 0 {
			op.Kind, op.Value, op.Seen = "push", 1+i%values, len(items)+1
			items = append(items, op.Value)
		} else if len(items) > 0 {
			op.Seen, items = items[0], items[1:]
		}
		if i >= fault && i < fault+doubts {
			if op.Outcome, op.Seen = history.Unknown, 0; random.Intn(2) == 0 {
				items = before
			}
		}
		ops = append(ops, op)
	}
	sort.SliceStable(ops, func(i, j int) bool { return ops[i].Begin < ops[j].Begin })
	return append(ops, history.Op{Load: "queues", Kind: history.Final, Begin: time.Second, End: time.Second, Outcome: history.OK, List: items})
}

func TestTheShortSearchOfAQueueAgreesWithTheWholeOne(t *testing.T) {
	random, verdicts := rand.New(rand.NewSource(1)), map[bool]int{}
	for round := range 1000 {
		ops := randomQueue(random, 10, random.Intn(6), []int{3, 10}[round%2])
		if op := &ops[random.Intn(10)]; op.Outcome == history.OK {
			op.Seen = random.Intn(4)
		}
		whole := Verdict{Pictures: map[string][]byte{}}
		linearize(&whole, ops, stepQueue)
		if short := Judge(ops, nil); len(short.Findings) != len(whole.Findings) {
			t.Fatalf("%+v: %v, but the whole search says %v", ops, short.Findings, whole.Findings)
		}
		verdicts[whole.Findings == nil]++
	}
	if verdicts[true] < 200 || verdicts[false] < 200 {
		t.Errorf("both verdicts must be common: %v", verdicts)
	}
}

// A wrong final read makes Porcupine try every order.
func TestTheLargestHistoriesOfAQueueAreDecided(t *testing.T) {
	const stepsMax = 200_000
	random, most := rand.New(rand.NewSource(1)), 0
	for round := range 10 {
		ops := randomQueue(random, 70, QueueDoubtsMax, 70)
		ops[70].List = append(ops[70].List, 1000)
		v, search, steps := Verdict{Pictures: map[string][]byte{}}, newQueueSearch(ops), 0
		linearize(&v, ops, func(q searchedQueue, op *history.Op) (bool, searchedQueue) {
			steps++
			return search.step(q, op)
		})
		if len(v.Findings) != 1 || steps > stepsMax {
			t.Fatalf("round %d: %d steps, %v", round, steps, v.Findings)
		}
		if steps > most {
			most = steps
		}
	}
	t.Log(most, "steps at most")
}

func TestASearchThatRunsOutOfTimeIsNoFinding(t *testing.T) {
	defer func(usual time.Duration) { searchTime = usual }(searchTime)
	searchTime = time.Millisecond
	v := Verdict{Pictures: map[string][]byte{}}
	linearize(&v, randomQueue(rand.New(rand.NewSource(1)), 500, 0, 500), func(q queue, op *history.Op) (bool, queue) {
		time.Sleep(10 * time.Millisecond)
		return stepQueue(q, op)
	})
	if len(v.Findings) != 0 || len(v.Undecided) != 1 {
		t.Error(v.Findings, v.Undecided)
	}
}
