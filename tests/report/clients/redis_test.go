package clients

import (
	"errors"
	"strings"
	"testing"

	"github.com/gomodule/redigo/redis"

	"report/history"
)

// primary notes what follows a pipeline.
type primary struct {
	redis.Conn
	asked   string
	refusal error
}

func (p *primary) Send(string, ...any) error { return nil }
func (p *primary) Close() error              { return nil }
func (p *primary) Do(name string, _ ...any) (any, error) {
	if p.asked = strings.TrimSpace(p.asked + " " + name); name == "SET" {
		return nil, p.refusal
	}
	return []any{int64(1), int64(1)}, nil
}

func TestABlockingPopIsConfirmedByAWriteBehindIt(t *testing.T) {
	for command, wanted := range map[string]string{"LPOP": "WAITAOF", "BLPOP": "SET WAITAOF", "BLMOVE": "SET WAITAOF", "XREADGROUP": "SET WAITAOF"} {
		server := &primary{}
		if _, err := (&Redis{WaitsForAOF: true, conn: server}).Write(command); err != nil || server.asked != wanted {
			t.Error(command, server.asked, err)
		}
	}
	_, err := (&Redis{WaitsForAOF: true, conn: &primary{refusal: redis.Error("NOREPLICAS")}}).Write("BLPOP")
	if err == nil || errors.Is(err, history.ErrNotDone) {
		t.Error("the outcome of the pop must be unknown:", err)
	}
}
