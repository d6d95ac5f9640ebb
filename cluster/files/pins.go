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

// Pin durations.
const (
	PinDuration = time.Minute // how long the leader keeps a pin that is not renewed
	pinRenew    = 20 * time.Second
)

// pinManager tracks open files. It sends the leader the log index at which the oldest open file was
// opened. Blocks released after that index are not deleted while the file is open.
type pinManager struct {
	cl      *client.Client
	session uint64
	ctx     context.Context // context for renewals
	cancel  context.CancelFunc
	work    sync.WaitGroup

	mu       sync.Mutex
	next     uint64
	count    uint64 // number of requests so far
	latest   uint64 // highest known log index
	open     map[uint64]pinnedFile
	renewing bool // whether renewPins is running
}

// pinnedFile is a file that is open or being opened.
type pinnedFile struct {
	index   uint64 // log index at which the file was opened, or a lower bound; 0 if unknown
	settled bool
}

func newPins(cl *client.Client) *pinManager {
	p := &pinManager{cl: cl, session: rand.Uint64(), open: map[uint64]pinnedFile{}}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// addPin records that a file is being opened, and returns the pin's ID and the request to send to
// the leader. The argument named at is the log index of an earlier version of the file, or 0 for
// the current version.
func (p *pinManager) addPin(at uint64) (uint64, *api.PinRequest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next++
	if at == 0 {
		at = p.latest // the file will be opened in a state at least this recent
	}
	p.open[p.next] = pinnedFile{index: at}
	if !p.renewing {
		p.renewing = true
		p.work.Go(p.renewPins)
	}
	return p.next, p.request()
}

// request builds the next pin request to send to the leader. p.mu must be held.
func (p *pinManager) request() *api.PinRequest {
	p.count++
	return &api.PinRequest{Session: p.session, Count: p.count, Index: p.lowestIndex(), End: len(p.open) == 0}
}

// setIndex records the log index at which a file was opened.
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

// lowestIndex returns the lowest log index of any open file. It returns 0 if a file is being opened
// and its index is not yet known, in which case the leader keeps its current pin. p.mu must be
// held.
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

// renewPins renews the pin periodically while any file is open.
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
	// On failure, the next renewal retries.
	_ = p.cl.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) error {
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
	if alive { // release the pin now rather than let it expire
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		p.sendRequest(ctx, request)
	}
}
