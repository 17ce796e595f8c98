package checks

import (
	"fmt"
	"strings"
	"time"

	"report/history"
)

// checkMessages: a subscription gets a message at most once, and those of one connection in order. Behind a gateway
// no message overtakes an acknowledged one. There is no gap either, from the start of the subscription to its last message.
func checkMessages(v *Verdict, ops []history.Op) {
	published := map[int]history.Op{}
	for _, op := range ops {
		if op.Kind == "publish" && op.Outcome != history.Failed {
			published[op.Value] = op
		}
	}
	for _, op := range ops {
		if op.Kind == "listen" {
			checkSubscription(v, op, published)
		}
		if op.Kind == "await" && op.Outcome == history.OK && op.Seen != op.Value {
			v.add("a message that passed a subscription", "%+v", op)
		}
	}
}

func checkSubscription(v *Verdict, listen history.Op, published map[int]history.Op) {
	who := fmt.Sprintf("subscriber %d (%s), from %v to %v", listen.Client, listen.Route, listen.Begin, listen.End)
	got, newest := map[int]bool{}, map[[2]int]int{}
	var until time.Duration
	for _, value := range listen.List {
		op, exists := published[value]
		sender := [2]int{op.Client, op.Connection}
		switch {
		case !exists:
			v.add("a refused message", "%s: %d", who, value)
		case op.Key != "all" && op.Key != listen.Route:
			v.add("a message of another channel", "%s: %+v", who, op)
		case got[value]:
			v.add("a repeated message", "%s: %+v", who, op)
		case value < newest[sender]:
			v.add("messages out of order", "%s: %+v came after %d", who, op, newest[sender])
		case listen.Route == history.Gateway && op.Outcome == history.OK && op.End < until:
			v.add("an overtaken message", "%s: %+v", who, op)
		}
		got[value], newest[sender] = true, value
		if op.Begin > until {
			until = op.Begin
		}
	}
	if strings.HasSuffix(listen.Error, "timeout") {
		until = listen.End - 12*time.Second // by then it is served or disconnected
	}
	for _, op := range published {
		isOwed := op.Outcome == history.OK && (op.Key == "all" || op.Key == listen.Route) && op.Begin > listen.Begin && op.End < until
		if listen.Route == history.Gateway && isOwed && !got[op.Value] {
			v.add("a lost message", "%s: %+v", who, op)
		}
	}
}
