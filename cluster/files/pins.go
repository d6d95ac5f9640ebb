package files

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
)

// Times of a pin.
const (
	PinDuration = time.Minute // how long the leader keeps one that is not renewed
	pinRenew    = 20 * time.Second
)

// pinManager tells the leader at which index of the log the oldest open file was opened: blocks that were given up later are not removed from the disks
// while it is open.
type pinManager struct {
	cl      *client.Client
	session uint64
	ctx     context.Context // of the renewals
	cancel  context.CancelFunc
	work    sync.WaitGroup

	mu       sync.Mutex
	next     uint64
	count    uint64 // of requests
	latest   uint64 // the highest index known here
	open     map[uint64]pinnedFile
	renewing bool // renew runs
}

// pinnedFile is a file that is open, or being opened.
type pinnedFile struct {
	index   uint64 // at which it was opened, or a lower bound of that; 0: not known
	settled bool
}

func newPins(cl *client.Client) *pinManager {
	p := &pinManager{cl: cl, session: rand.Uint64(), open: map[uint64]pinnedFile{}}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// addPin notes that a file is being opened, and returns the request for the leader that goes with it. at is the index of an earlier version of the file; 0: the current one.
func (p *pinManager) addPin(at uint64) (uint64, *api.PinRequest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next++
	if at == 0 {
		at = p.latest // it will see a state no older than that
	}
	p.open[p.next] = pinnedFile{index: at}
	if !p.renewing {
		p.renewing = true
		p.work.Go(p.renewPins)
	}
	return p.next, p.request()
}

// request returns the next request for the leader. Called with the lock held.
func (p *pinManager) request() *api.PinRequest {
	p.count++
	return &api.PinRequest{Session: p.session, Count: p.count, Index: p.lowestIndex(), End: len(p.open) == 0}
}

// setIndex notes the index at which a file was opened.
func (p *pinManager) setIndex(pin, index uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open[pin] = pinnedFile{index: index, settled: true}
	p.latest = max(p.latest, index)
}

func (p *pinManager) removePin(pin uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.open, pin)
}

// lowestIndex returns the lowest index at which a file is open. 0: a file is being opened whose index is not known here yet; the leader then keeps the one that it
// has. Called with the lock held.
func (p *pinManager) lowestIndex() uint64 {
	low := uint64(0)
	for _, o := range p.open {
		if o.index == 0 {
			return 0
		}
		if low == 0 || o.index < low {
			low = o.index
		}
	}
	return low
}

// renewPins repeats the request while a file is open.
func (p *pinManager) renewPins() {
	for {
		select {
		case <-p.ctx.Done():
			return
		case <-time.After(pinRenew):
		}
		p.mu.Lock()
		request := p.request()
		p.renewing = !request.GetEnd()
		p.mu.Unlock()
		p.sendRequest(p.ctx, request)
		if request.GetEnd() {
			return
		}
	}
}

func (p *pinManager) sendRequest(ctx context.Context, request *api.PinRequest) {
	ctx, cancel := context.WithTimeout(ctx, pinRenew/2)
	defer cancel()
	_ = p.cl.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) error { // else the next renewal does it
		_, err := api.NewFilesClient(conn).Pin(ctx, request)
		return err
	})
}

func (p *pinManager) close() {
	p.cancel()
	p.work.Wait()
	p.mu.Lock()
	alive := p.renewing
	clear(p.open)
	request := p.request()
	p.mu.Unlock()
	if alive { // else the leader would forget it later
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		p.sendRequest(ctx, request)
	}
}
