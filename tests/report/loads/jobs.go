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

// returnTime is for jobs that were offered to the workers of a dead node. kvd returns them within 3.5 s, and Finish has waited for 1 s.
const returnTime = 3 * time.Second

func (jobs) work(w *worker) {
	w.startPusher("jobs", 300)
	for taken := fmt.Sprint("taken:", w.number); w.rests(20); {
		if w.Route() == history.Gateway && rand.Intn(2) == 0 {
			w.poll(history.Op{Kind: "pop"}, clients.Command{"BLPOP", "jobs", someSeconds()}, 4)
		} else {
			w.poll(history.Op{Kind: "move", Key: taken}, move("jobs", taken), 4)
		}
	}
}

func (w *worker) startPusher(key string, pauseMs int) {
	w.twin(clients.Timeout).start(&w.run.workers, func(w *worker) {
		for w.rests(pauseMs) {
			w.push(key)
		}
	})
}

func someSeconds() float64 { return []float64{0.01, 0.1, 1}[rand.Intn(3)] }

func move(from, to string) clients.Command {
	return clients.Command{"BLMOVE", from, to, "LEFT", "RIGHT", someSeconds()}
}

// poll asks again at once if it finds nothing, as libraries do.
func (w *worker) poll(op history.Op, command clients.Command, times int) {
	for ; times > 0; times-- {
		if done := w.takeJob(op, command); done.Outcome != history.OK || done.Seen != 0 {
			return
		}
	}
}

func (w *worker) takeJob(op history.Op, command clients.Command) history.Op {
	return w.do(op, func(op *history.Op) error {
		reply, err := w.redis().Write(command...)
		if keyAndJob, isPair := reply.([]any); isPair {
			reply = keyAndJob[1]
		}
		op.Seen, err = clients.Number(reply, err)
		return err
	})
}

func (jobs) finish(w *worker) error {
	time.Sleep(returnTime)
	return w.final(append(numbered("taken:", Clients), "jobs"), w.readList)
}
