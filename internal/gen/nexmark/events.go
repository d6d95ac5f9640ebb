// Package nexmark generates the events of the NEXMark benchmark, in which people open auctions and
// bid on them. The events are identical to those of the Rust crate nexmark 0.2.0 with its default
// settings.
package nexmark

import (
	"math"
	"math/bits"
	"strconv"
	"strings"
	"sync"
)

// Kind is the kind of an event. Its values match event_type in other NEXMark generators.
type Kind int

// The kinds of events.
const (
	Person Kind = iota
	Auction
	Bid
)

// Each round of events consists of one person, followed by three auctions, followed by bids.
const (
	round    = 50
	auctions = 3
	bids     = round - 1 - auctions
)

// IDs start at these values, so that queries for a specific ID find a match even in a small data
// set.
const (
	firstID       = 1000
	firstCategory = 10
)

const (
	categories   = 5
	activePeople = 1000 // number of recent people who can sell and bid
	openAuctions = 100  // number of recent auctions that can receive bids
	lead         = 10   // number of future IDs that can be referenced, to mimic out-of-order events
	hotBatch     = 100  // one in every hotBatch people or auctions is hot and gets most of the activity
)

// First is the time of the first event in Unix milliseconds. It is five seconds before midnight.
const First = 1_773_532_795_000

// Rate is the default number of events per second.
const Rate = 10_000

// A Generator generates any event from its sequence number. Use New to create one.
type Generator struct {
	rate uint64
	salt uint64
	bare bool // omit the Extra field, which is the most expensive to generate
}

// New returns a generator for rate events per second. Seed 1 reproduces the events of the Rust
// crate.
func New(rate int64, seed uint64) *Generator {
	return &Generator{rate: uint64(rate), salt: (seed - 1) * 0xD1342543DE82EF95}
}

// KindOf returns the kind of event n.
func KindOf(n int64) Kind {
	switch at := n % round; {
	case at == 0:
		return Person
	case at <= auctions:
		return Auction
	}
	return Bid
}

// Count returns how many of the first n events are of kind k.
func Count(k Kind, n int64) int64 {
	whole, rest := n/round, n%round
	switch k {
	case Person:
		return whole + min(rest, 1)
	case Auction:
		return whole*auctions + min(max(rest-1, 0), auctions)
	}
	return whole*bids + max(rest-1-auctions, 0)
}

// Number returns the sequence number of the i-th event of kind k, counting from 0.
func Number(k Kind, i int64) int64 {
	switch k {
	case Person:
		return i * round
	case Auction:
		return i/auctions*round + 1 + i%auctions
	}
	return i/bids*round + 1 + auctions + i%bids
}

// At returns the time of event n in Unix milliseconds.
func (g *Generator) At(n int64) int64 {
	return First + int64((uint64(n)*2000+g.rate)/(2*g.rate))
}

func (g *Generator) random(n int64) random { return seeded(uint64(n) + g.salt) }

// A PersonEvent registers a person who can sell and bid.
type PersonEvent struct {
	ID          int64
	Name        []byte
	Email, Card []byte
	City, State string
	At          int64
	Extra       []byte
}

var (
	firstNames = strings.Fields("peter paul luke john saul vicky kate julie sarah deiter walter")
	lastNames  = strings.Fields("shultz abrams spencer white bartels walton smith jones noris")
	cities     = strings.Split("phoenix,los angeles,san francisco,boise,portland,bend,redmond,seattle,kent,cheyenne",
		",")
	states = strings.Fields("az ca id or wa wy")
)

func choose(r *random, list []string) string { return list[r.pick(uint32(len(list)))] }

// Person fills p with event n, reusing its buffers.
func (g *Generator) Person(n int64, p *PersonEvent) {
	r := g.random(n)
	p.ID = n/round + firstID
	p.Name = append(append(append(p.Name[:0], choose(&r, firstNames)...), ' '), choose(&r, lastNames)...)
	p.Email = append(r.letters(p.Email[:0], 7), '@')
	p.Email = append(r.letters(p.Email, 5), ".com"...)
	p.Card = p.Card[:0]
	for i := range 4 {
		if i > 0 {
			p.Card = append(p.Card, ' ')
		}
		four := r.pick(10_000)
		p.Card = append(p.Card, '0'+byte(four/1000), '0'+byte(four/100%10), '0'+byte(four/10%10), '0'+byte(four%10))
	}
	p.City, p.State = choose(&r, cities), choose(&r, states)
	p.At = g.At(n)
	p.Extra = g.extra(&r, p.Extra[:0], 200, 8+len(p.Name)+len(p.Email)+len(p.Card)+len(p.City)+len(p.State))
}

// An AuctionEvent opens an auction for an item.
type AuctionEvent struct {
	ID                int64
	Item, Description []byte
	InitialBid        int64 // in cents, like all prices
	Reserve           int64
	At, Expires       int64
	Seller            int64
	Category          int64
	Extra             []byte
}

// Auction fills a with event n, reusing its buffers.
func (g *Generator) Auction(n int64, a *AuctionEvent) {
	r := g.random(n)
	a.ID = lastAuction(n) + firstID
	a.Item = r.letters(a.Item[:0], 20)
	a.Description = r.letters(a.Description[:0], 100)
	a.InitialBid = r.price()
	a.Reserve = a.InitialBid + r.price()
	a.At = g.At(n)
	// On average, an auction stays open until openAuctions more auctions have opened.
	horizon := g.At(n+openAuctions*round/auctions) - a.At
	a.Expires = a.At + 1 + int64(r.below(uint64(max(2*horizon, 1))))
	if r.below(4) > 0 {
		a.Seller = n / round / hotBatch * hotBatch
	} else {
		a.Seller = randomPerson(&r, n)
	}
	a.Seller += firstID
	a.Category = firstCategory + int64(r.below(categories))
	a.Extra = g.extra(&r, a.Extra[:0], 500, 8+len(a.Item)+len(a.Description)+5*8)
}

// A BidEvent is a bid in an auction.
type BidEvent struct {
	Auction, Bidder int64
	Price           int64
	channel
	At    int64
	Extra []byte
}

// Bid fills b with event n, reusing its buffers.
func (g *Generator) Bid(n int64, b *BidEvent) {
	r := g.random(n)
	newest := lastAuction(n)
	if r.below(2) > 0 {
		b.Auction = newest / hotBatch * hotBatch
	} else {
		oldest := max(newest-openAuctions, 0)
		b.Auction = oldest + int64(r.below(uint64(newest-oldest+1+lead)))
	}
	if r.below(4) > 0 {
		b.Bidder = n/round/hotBatch*hotBatch + 1 // the hot bidder is distinct from the hot seller
	} else {
		b.Bidder = randomPerson(&r, n)
	}
	b.Auction, b.Bidder = b.Auction+firstID, b.Bidder+firstID
	b.Price = r.price()
	if r.below(2) > 0 {
		b.channel = hotChannels()[r.below(4)]
	} else {
		b.channel = channels()[r.pick(coldChannels)]
	}
	b.At = g.At(n)
	b.Extra = g.extra(&r, b.Extra[:0], 100, 4*8)
}

// lastAuction returns the index of the most recent auction at or before event n.
func lastAuction(n int64) int64 {
	return Count(Auction, n+1) - 1
}

// randomPerson returns the index of a random person who registered recently or is about to
// register.
func randomPerson(r *random, n int64) int64 {
	people := n/round + 1
	active := min(people, activePeople)
	return people - active + int64(r.below(uint64(active+lead)))
}

// price returns a log-uniform random price between 1 and 1,000,000 dollars, in cents.
func (r *random) price() int64 {
	return int64(math.Round(float64(powerOfTen(r.fraction()*6) * 100)))
}

// extra appends random letters to pad an event from the given size to about the wanted size in
// bytes. The amount of padding varies by ±20%.
func (g *Generator) extra(r *random, b []byte, want, size int) []byte {
	if size > want || g.bare {
		return b
	}
	want -= size
	delta := (want + 2) / 5
	n := want - delta
	if delta > 0 {
		n += int(r.below(uint64(2 * delta)))
	}
	return r.letters(b, n)
}

// A channel is the source that a bid came from.
type channel struct{ Channel, URL string }

const coldChannels = 10_000

// channels returns the cold channels, which each receive only a few bids.
var channels = sync.OnceValue(func() []channel {
	all := make([]channel, coldChannels)
	for i := range all {
		url := address(uint64(i))
		if r := seeded(uint64(i)); r.pick(10) > 0 {
			mirrored := int64(int32(bits.Reverse32(uint32(i))))
			url += "&channel_id=" + strconv.FormatInt(max(mirrored, -mirrored), 10)
		}
		all[i] = channel{Channel: "channel-" + strconv.Itoa(i), URL: url}
	}
	return all
})

// hotChannels returns the four channels that receive half of all bids.
var hotChannels = sync.OnceValue(func() []channel {
	var all []channel
	for i, name := range []string{"Google", "Facebook", "Baidu", "Apple"} {
		all = append(all, channel{Channel: name, URL: address(uint64(i))})
	}
	return all
})

func address(seed uint64) string {
	r := seeded(seed)
	b := []byte("https://www.nexmark.com/")
	for range 3 {
		for range 3 + r.below(2) {
			if r.pick(13) == 0 {
				b = append(b, '_')
			} else {
				b = r.letters(b, 1)
			}
		}
		b = append(b, '/')
	}
	return string(append(b, "item.htm?query=1"...))
}
