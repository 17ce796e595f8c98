package clients

import (
	"errors"
	"fmt"
	"math/rand"
	"time"

	"github.com/gomodule/redigo/redis"

	"report/history"
)

func (c *Redis) Get(key string) (int, error) { return Number(c.Read("GET", key)) }

func (c *Redis) Set(key, value string) error {
	_, err := c.Write("SET", key, value)
	return err
}

func (c *Redis) CompareAndSet(key string, expected, value int) (int, error) {
	if expected == 0 {
		return Number(c.Write("SET", key, value, "NX", "GET"))
	}
	return Number(c.Write("SET", key, value, "IFEQ", expected, "GET"))
}

func (c *Redis) Lock(key string, token int, duration time.Duration) (int, error) {
	return Number(c.Write("SET", key, token, "NX", "GET", "PX", duration.Milliseconds()))
}

const unlockScript = `
local holder = redis.call('GET', KEYS[1])
if holder == ARGV[1] then redis.call('DEL', KEYS[1]) end
return holder`

func (c *Redis) Unlock(key string, token int) (int, error) {
	return Number(c.Write("EVAL", unlockScript, 1, key, token))
}

func (c *Redis) exec(commands ...Command) ([]any, error) {
	replies, err := redis.Values(last(c.Pipeline(true, append(append([]Command{{"MULTI"}}, commands...), Command{"EXEC"})...)))
	if errors.Is(err, redis.ErrNil) {
		return nil, errConflict
	}
	return replies, err
}

// watch watches a key and reads it. After an error the transaction must not go on.
func (c *Redis) watch(read Command) (any, error) {
	replies, err := c.Pipeline(false, Command{"WATCH", read[1]}, read)
	if err != nil || replies[0] != "OK" {
		c.Close()
		return nil, notDone(fmt.Sprint(replies, err))
	}
	return replies[1], nil
}

func (c *Redis) Balances(accounts []string) ([]int, error) {
	return redis.Ints(c.Read(redis.Args{"MGET"}.AddFlat(accounts)...))
}

const transferScript = `
if tonumber(redis.call('GET', KEYS[1])) >= tonumber(ARGV[1]) then
  redis.call('DECRBY', KEYS[1], ARGV[1])
  redis.call('INCRBY', KEYS[2], ARGV[1])
end`

// Transfer uses a script, or WATCH.
func (c *Redis) Transfer(from, to string, amount int) error {
	if rand.Intn(2) == 0 {
		_, err := c.Write("EVAL", transferScript, 2, from, to, amount)
		return err
	}
	balance, err := Number(c.watch(Command{"GET", from}))
	if err != nil {
		return err
	}
	if balance < amount {
		amount = 0
	}
	_, err = c.exec(Command{"SET", from, balance - amount}, Command{"INCRBY", to, amount})
	return err
}

// Transact uses a script, MULTI, or MULTI after reads under WATCH. A single step may be a plain command.
func (c *Redis) Transact(steps []history.Step) error {
	var replies []any
	var err error
	switch way := rand.Intn(3); {
	case way == 0:
		replies, err = c.transactByScript(steps)
	case len(steps) == 1:
		replies, err = c.Pipeline(steps[0].Value != 0, stepCommand(steps[0]))
	default:
		replies, err = c.transactByMulti(steps, way == 1)
	}
	for i := 0; err == nil && i < len(steps); i++ {
		if steps[i].Value == 0 {
			steps[i].List, err = redis.Ints(replies[i], nil)
		} else {
			_, err = redis.Int(replies[i], nil)
		}
	}
	return err
}

func stepCommand(step history.Step) Command {
	if step.Value == 0 {
		return Command{"LRANGE", listKey(step), 0, -1}
	}
	return Command{"RPUSH", listKey(step), step.Value}
}

const stepsScript = `
local replies = {}
for i, key in ipairs(KEYS) do
  replies[i] = ARGV[i] == '0' and redis.call('LRANGE', key, 0, -1) or redis.call('RPUSH', key, ARGV[i])
end
return replies`

func (c *Redis) transactByScript(steps []history.Step) ([]any, error) {
	command, values := Command{"EVAL", stepsScript, len(steps)}, Command{}
	for _, step := range steps {
		command, values = append(command, listKey(step)), append(values, step.Value)
	}
	return redis.Values(c.Write(append(command, values...)...))
}

func (c *Redis) transactByMulti(steps []history.Step, watches bool) ([]any, error) {
	var replies []any
	for ; watches && len(steps) > 1 && steps[0].Value == 0; steps = steps[1:] {
		reply, err := c.watch(stepCommand(steps[0]))
		if err != nil {
			return nil, err
		}
		replies = append(replies, reply)
	}
	var commands []Command
	for _, step := range steps {
		commands = append(commands, stepCommand(step))
	}
	rest, err := c.exec(commands...)
	return append(replies, rest...), err
}
