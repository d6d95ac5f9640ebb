package state

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/rainsql/rainsql/internal/strictcbor"
)

// specItem is the encoding of a ContinuousJobSpec in the log and in snapshots.
type specItem struct {
	_                struct{} `cbor:",toarray"`
	Name, User, Text string
	Params, Settings []string // alternating names and values, sorted by name
	Programs         bool
}

func (p ContinuousJobSpec) item() specItem {
	return specItem{
		Name: p.Name, User: p.User, Text: p.Text, Params: pairs(p.Params), Settings: pairs(p.Settings),
		Programs: p.Programs,
	}
}

func pairs(m map[string]string) []string {
	var list []string
	for _, k := range slices.Sorted(maps.Keys(m)) {
		list = append(list, k, m[k])
	}
	return list
}

func (i specItem) spec() (p ContinuousJobSpec, err error) {
	p = ContinuousJobSpec{Name: i.Name, User: i.User, Text: i.Text, Programs: i.Programs}
	for _, part := range []struct {
		to   *map[string]string
		from []string
	}{{&p.Params, i.Params}, {&p.Settings, i.Settings}} {
		if len(part.from)%2 != 0 {
			return p, fmt.Errorf("%w: a parameter has no value", ErrEntry)
		}
		for ; len(part.from) > 0; part.from = part.from[2:] {
			if *part.to == nil {
				*part.to = map[string]string{}
			}
			(*part.to)[part.from[0]] = part.from[1]
		}
	}
	return p, nil
}

// encodeSpec encodes a spec for use in an entry.
func encodeSpec(p ContinuousJobSpec) ([]byte, error) { return strictcbor.Enc.Marshal(p.item()) }

func decodeSpec(data []byte) (ContinuousJobSpec, error) {
	var item specItem
	if err := strictcbor.Dec.Unmarshal(data, &item); err != nil {
		return ContinuousJobSpec{}, fmt.Errorf("%w: %w", ErrEntry, err)
	}
	return item.spec()
}

// Starting with format 4, a snapshot also contains the continuous jobs and the list of their
// epochs.
type (
	streamsItem struct {
		_       struct{} `cbor:",toarray"`
		Streams int
		Epochs  int
	}
	streamItem struct {
		_              struct{} `cbor:",toarray"`
		ID             uint64
		Key            ID
		Spec           specItem
		Created        int64
		Wanted         WantedJobState
		Driver         []byte // encoded like BlockHolders.Nodes; empty if there is no driver
		Term           uint64
		Since          int64
		Changed        uint64
		Failures, Lost int
		Failed, Retry  int64
		Last           []byte
		Reason         string
	}
	epochItem struct {
		_           struct{} `cbor:",toarray"`
		Job, Stream uint64
		Leased      int64
	}
)

func encodeHolder(h Holder) []byte {
	if h == (Holder{}) {
		return nil
	}
	return encodeHolders(h)
}

func decodeHolder(data []byte) (Holder, error) {
	h, err := decodeHolders(data, nil)
	if err != nil || len(h.Nodes) == 0 {
		return Holder{}, err
	}
	if len(h.Nodes) > 1 {
		return Holder{}, errors.New("expected one server, found several")
	}
	return h.Nodes[0], nil
}

func (s *State) writeContinuousJobs(put func(item any)) {
	var epochs []epochItem
	for j := range s.Jobs() {
		if j.EpochOf != 0 {
			epochs = append(epochs, epochItem{Job: j.ID, Stream: j.EpochOf, Leased: j.Leased})
		}
	}
	put(streamsItem{Streams: s.streams.Len(), Epochs: len(epochs)})
	for st := range s.ContinuousJobs() {
		put(streamItem{
			ID: st.ID, Key: st.Key, Spec: st.Spec.item(), Created: st.Created, Wanted: st.Wanted,
			Driver: encodeHolder(st.Driver), Term: st.Term, Since: st.Since,
			Changed: st.Changed, Failures: st.Failures, Lost: st.Lost, Failed: st.Failed, Retry: st.Retry,
			Last: encodeHolder(st.Last), Reason: st.Reason,
		})
	}
	for _, item := range epochs {
		put(item)
	}
}

func (s *State) restoreContinuousJobs(dec *cbor.Decoder) error {
	s.streamed = true
	var h streamsItem
	if err := dec.Decode(&h); err != nil {
		return err
	}
	for range h.Streams {
		var item streamItem
		if err := dec.Decode(&item); err != nil {
			return err
		}
		spec, err := item.Spec.spec()
		driver, err2 := decodeHolder(item.Driver)
		last, err3 := decodeHolder(item.Last)
		if err := errors.Join(err, err2, err3, CheckContinuousJob(spec)); err != nil {
			return err
		}
		if item.ID == 0 || item.ID > item.Changed || item.Term > item.Changed || item.Changed > s.index ||
			item.Wanted < Run || item.Wanted > Drain || item.Failures < 0 || item.Lost < 0 {
			return errors.New("inconsistent continuous job record")
		}
		s.putContinuousJob(&ContinuousJob{
			ID: item.ID, Key: item.Key, Spec: spec, Created: item.Created, Wanted: item.Wanted, Driver: driver,
			Term: item.Term, Since: item.Since,
			Changed: item.Changed, Failures: item.Failures, Lost: item.Lost, Failed: item.Failed, Retry: item.Retry,
			Last: last, Reason: item.Reason,
		})
	}
	for range h.Epochs {
		var item epochItem
		if err := dec.Decode(&item); err != nil {
			return err
		}
		j, ok := s.Job(item.Job)
		_, known := s.ContinuousJob(item.Stream)
		if !ok || !known || j.EpochOf != 0 {
			return errors.New("inconsistent epoch record")
		}
		epoch := *j
		epoch.EpochOf, epoch.Leased = item.Stream, item.Leased
		s.putJob(&epoch)
		if j.Status.HasEnded() {
			s.jobsOver = s.jobsOver.Without(endedKey(j))
			s.recordEpochEnd(&epoch)
		}
	}
	return nil
}
