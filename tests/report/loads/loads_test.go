package loads

import (
	"testing"

	"report/checks"
	"report/history"
)

func TestAQueueIsLeftBeforeItCanHaveTooManyUnknownOutcomes(t *testing.T) {
	keys, noted := &newQueues().keys, 0
	for ; keys.number() == 0 && noted < 100; noted++ {
		keys.note(history.Op{Outcome: history.Unknown})
	}
	if inFlight := Clients - 1; noted+inFlight > checks.QueueDoubtsMax {
		t.Errorf("%d, and %d in flight", noted, inFlight)
	}
}
