package link

import (
	"sync"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/exec/exchange/frame"
)

// creditSender sends Credit and Enough messages from the consumers' end of a link back to the
// producers' end.
type creditSender struct {
	pairs []Pair
	wake  chan struct{} // signaled when there is something to send

	mu   sync.Mutex
	owed []owedMessages // messages that still have to be sent, indexed by producer-consumer pair
	list []int          // pairs with pending messages
}

type owedMessages struct {
	credit int
	enough bool
	listed bool
}

func newCreditSender(pairs []Pair) *creditSender {
	return &creditSender{pairs: pairs, wake: make(chan struct{}, 1), owed: make([]owedMessages, len(pairs))}
}

// addCredit is called by a consumer for each message that it consumes.
func (b *creditSender) addCredit(i int) {
	b.mu.Lock()
	b.owed[i].credit++
	b.enqueue(i)
	b.mu.Unlock()
}

func (b *creditSender) addEnough(list []int) {
	b.mu.Lock()
	for _, i := range list {
		b.owed[i].enough = true
		b.enqueue(i)
	}
	b.mu.Unlock()
}

func (b *creditSender) enqueue(i int) {
	if b.owed[i].listed {
		return
	}
	b.owed[i].listed = true
	b.list = append(b.list, i)
	select {
	case b.wake <- struct{}{}:
	default:
	}
}

// sendOwed sends pending messages to the peer until the done channel is closed or the stream ends.
func (b *creditSender) sendOwed(stream grpc.ServerStream, done chan struct{}) {
	for {
		select {
		case <-b.wake:
		case <-done:
			return
		}
		b.mu.Lock()
		var messages []frame.Message
		for _, i := range b.list {
			o := &b.owed[i]
			m := frame.Message{
				Producer: b.pairs[i].Producer, Consumer: b.pairs[i].Consumer, Kind: frame.Credit, Split: o.credit,
			}
			if o.enough { // a stopped consumer grants no credit
				m.Kind = frame.Enough
			}
			messages = append(messages, m)
			*o = owedMessages{}
		}
		b.list = b.list[:0]
		b.mu.Unlock()
		for _, m := range messages {
			select {
			case <-done:
				return
			default:
			}
			f, err := new(frame.Encoder).Encode(m)
			if err != nil {
				panic("cannot encode a credit frame: " + err.Error())
			}
			err = stream.SendMsg(f)
			f.Release()
			if err != nil {
				return // the receive loop sees the same failure
			}
		}
	}
}
