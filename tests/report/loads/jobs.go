package loads

import (
	"fmt"
	"math/rand"
	"time"

	"report/clients"
	"report/history"
)

// jobs has workers that block. They use BLMOVE, which keeps a job whose reply is lost. Behind a gateway no reply
// may be lost, so there they use BLPOP too.
type jobs struct{ needsNoData }

func (jobs) work(w *worker) {
	w.twin(clients.Timeout).start(&w.run.workers, func(w *worker) {
		for w.rests(300) {
			w.push("jobs")
		}
	})
	for w.rests(20) {
		op, seconds := history.Op{Kind: "move", Key: fmt.Sprint("taken:", w.number)}, []float64{0.01, 0.1, 1}[rand.Intn(3)]
		if w.Route() == history.Gateway && rand.Intn(2) == 0 {
			op = history.Op{Kind: "pop"}
		}
		// A worker that finds nothing asks again at once, as libraries do.
		for polls := 0; polls < 4; polls++ {
			if done := w.takeJob(op, seconds); done.Outcome != history.OK || done.Seen != 0 {
				break
			}
		}
	}
}

func (w *worker) takeJob(op history.Op, seconds float64) history.Op {
	command := clients.Command{"BLMOVE", "jobs", op.Key, "LEFT", "RIGHT", seconds}
	if op.Kind == "pop" {
		command = clients.Command{"BLPOP", "jobs", seconds}
	}
	return w.do(op, func(op *history.Op) error {
		reply, err := w.redis().Write(command...)
		if keyAndJob, isPair := reply.([]any); isPair {
			reply = keyAndJob[1]
		}
		op.Seen, err = clients.Number(reply, err)
		return err
	})
}

// finish first waits for jobs that were offered to the workers of a dead node. kvd returns them within 3.5 s.
func (jobs) finish(w *worker) error {
	time.Sleep(3 * time.Second)
	return w.final(append(numbered("taken:", Clients), "jobs"), w.readList)
}
