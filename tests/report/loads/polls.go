package loads

import (
	"errors"
	"math/rand"

	"report/clients"
	"report/history"
)

// polls has workers that stop polling after a nil. A client that connects elsewhere then pushes a job, and must be able to take it back.
type polls struct{ ownLists }

func (l *polls) work(w *worker) {
	pusher, key := w.run.newWorker(w.load, w.number+Clients+1, clients.Timeout), l.next(w)
	defer pusher.Close()
	for w.rests(600) {
		switch w.pollUntilEmpty(key) {
		case history.Unknown:
			key = l.next(w) // a job whose reply was lost may return at any time
		case history.OK:
			if !pusher.pushAndCancel(key) {
				key = l.next(w)
			}
		}
	}
}

func (w *worker) pollUntilEmpty(key string) history.Outcome {
	command := clients.Command{"BLPOP", key, 0.05}
	if rand.Intn(2) == 0 {
		command = clients.Command{"BLMOVE", key, "polled", "LEFT", "RIGHT", 0.05}
	}
	for nils := 1 + rand.Intn(3); nils > 0; {
		op := w.takeJob(history.Op{Kind: "pop", Key: key}, command)
		if op.Outcome != history.OK {
			return op.Outcome
		}
		if op.Seen == 0 {
			nils--
		}
	}
	return history.OK
}

// pushAndCancel sends a push and a pop in one pipeline, and says whether both have succeeded. Nobody else uses the list
// meanwhile, so the pop can be recorded after the push.
func (w *worker) pushAndCancel(key string) bool {
	var replies []any
	var failure error
	take := func(op *history.Op) (err error) {
		if replies == nil {
			if op.Kind == "pop" && !errors.Is(failure, history.ErrNotDone) {
				return history.ErrGaveUp // the push has the reason
			}
			return failure
		}
		op.Seen, err = clients.Number(replies[0], clients.Classify(replies[0]))
		if replies = replies[1:]; err == nil && failure != nil && w.redis().WaitsForAOF {
			return errNotConfirmed
		}
		return err
	}
	push := w.do(history.Op{Kind: "push", Key: key, Value: w.newValue()}, func(op *history.Op) error {
		replies, failure = w.redis().Pipeline(true, clients.Command{"RPUSH", key, op.Value}, clients.Command{"LPOP", key})
		return take(op)
	})
	return w.do(history.Op{Kind: "pop", Key: key}, take).Outcome == history.OK && push.Outcome == history.OK
}
