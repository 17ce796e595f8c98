// A node of Centrifugo's library with its broker and presence in Redis, and one client. History is in lists.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"strings"
	"sync"
	"time"

	"applications/protocol"

	"github.com/centrifugal/centrifuge"
)

// browser stands where a WebSocket would: it keeps what the client is sent.
type browser struct {
	sync.Mutex
	heard []string
}

func (*browser) Name() string                                { return "test" }
func (*browser) AcceptProtocol() string                      { return "" }
func (*browser) Protocol() centrifuge.ProtocolType           { return centrifuge.ProtocolTypeJSON }
func (*browser) ProtocolVersion() centrifuge.ProtocolVersion { return centrifuge.ProtocolVersion2 }
func (*browser) Unidirectional() bool                        { return true }
func (*browser) Emulation() bool                             { return false }
func (*browser) DisabledPushFlags() uint64                   { return 0 }
func (*browser) PingPongConfig() centrifuge.PingPongConfig   { return centrifuge.PingPongConfig{} }

func (b *browser) Write(frame []byte) error { return b.WriteMany(frame) }

func (b *browser) WriteMany(frames ...[]byte) error {
	b.Lock()
	defer b.Unlock()
	for _, frame := range frames {
		var push struct{ Pub struct{ Data string } }
		if json.Unmarshal(frame, &push) == nil && push.Pub.Data != "" {
			b.heard = append(b.heard, push.Pub.Data)
		}
	}
	return nil
}

func (b *browser) Close(why centrifuge.Disconnect) error {
	log.Fatal("the client was closed: ", why)
	return nil
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func start() *centrifuge.Node {
	node := must(centrifuge.New(centrifuge.Config{}))
	shards := []*centrifuge.RedisShard{must(centrifuge.NewRedisShard(node, centrifuge.RedisShardConfig{Address: protocol.Address()}))}
	node.SetBroker(must(centrifuge.NewRedisBroker(node, centrifuge.RedisBrokerConfig{Shards: shards, UseLists: true})))
	node.SetPresenceManager(must(centrifuge.NewRedisPresenceManager(node, centrifuge.RedisPresenceManagerConfig{Shards: shards})))
	node.OnConnecting(func(context.Context, centrifuge.ConnectEvent) (centrifuge.ConnectReply, error) {
		return centrifuge.ConnectReply{
			Credentials:   &centrifuge.Credentials{UserID: node.ID()},
			Subscriptions: map[string]centrifuge.SubscribeOptions{"room": {EmitPresence: true}},
		}, nil
	})
	node.OnSurvey(func(_ centrifuge.SurveyEvent, answer centrifuge.SurveyCallback) { answer(centrifuge.SurveyReply{}) })
	return must(node, node.Run())
}

func main() {
	node, screen := start(), &browser{}
	client, _, err := centrifuge.NewClient(context.Background(), node, screen)
	must(client, err).Connect(centrifuge.ConnectRequest{})
	protocol.Serve(func(operation string, words []string) (string, error) {
		switch operation {
		case "send":
			_, err := node.Publish("room", must(json.Marshal(words[0])), centrifuge.WithHistory(10, time.Hour))
			return "", err
		case "history":
			history, err := node.History("room", centrifuge.WithLimit(centrifuge.NoLimit))
			var texts []string
			for _, publication := range history.Publications {
				texts = append(texts, strings.Trim(string(publication.Data), `"`))
			}
			return strings.Join(texts, " "), err
		case "present":
			presence, err := node.Presence("room")
			return fmt.Sprint(len(presence.Presence)), err
		case "survey":
			answers, err := node.Survey(context.Background(), "test", nil, "")
			return fmt.Sprint(len(answers)), err
		}
		screen.Lock()
		defer screen.Unlock()
		heard := screen.heard
		screen.heard = nil
		return strings.Join(heard, " "), nil
	})
}
