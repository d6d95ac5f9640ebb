package queryjobs

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/test/clusters/memnet"
)

// leaderService is a fake leader backed by an in-memory log.
type leaderService struct {
	api.UnimplementedCoordinatorServer
	api.UnimplementedNodeServer
	log *changingLog
}

// emptyFileService is a fake file service with no files.
type emptyFileService struct{ api.UnimplementedFilesServer }

func (s leaderService) Status(context.Context, *api.StatusRequest) (*api.StatusResponse, error) {
	return &api.StatusResponse{NowMicros: time.Now().UnixMicro()}, nil
}

func (s leaderService) Read(context.Context, *api.ReadRequest) (*api.ReadResponse, error) {
	return &api.ReadResponse{Index: s.log.State().Index()}, nil
}

func (emptyFileService) Names(*api.NamesRequest, grpc.ServerStreamingServer[api.NamesResponse]) error {
	return nil
}

func (s leaderService) Propose(ctx context.Context, req *api.ProposeRequest) (*api.ProposeResponse, error) {
	e, err := state.Decode(req.GetEntry())
	if err != nil {
		return nil, err
	}
	o, err := s.log.propose(ctx, e)
	resp := &api.ProposeResponse{Index: o.Index}
	if refused := (*state.Refusal)(nil); errors.As(o.Err, &refused) {
		resp.Refusal = client.EncodeRefusal(refused)
	} else if o.Err != nil {
		resp.Refusal = client.EncodeRefusal(o.Err)
	}
	return resp, err
}

// connectLeader returns a client for a fake cluster backed by the given log.
func connectLeader(t *testing.T, log *changingLog) *client.Client {
	t.Helper()
	network := memnet.New(1)
	host := network.Host("leader")
	l, err := host.Listen(7400)
	if err != nil {
		t.Fatal(err)
	}
	s := grpc.NewServer()
	service := leaderService{log: log}
	api.RegisterCoordinatorServer(s, service)
	api.RegisterNodeServer(s, service)
	api.RegisterFilesServer(s, emptyFileService{})
	go func() { _ = s.Serve(l) }()
	cl := client.New(client.Config{
		Addrs: []string{l.Addr().String()}, RetryTimeout: time.Second, Dialer: wire.Dialer{
			Net: func(ctx context.Context, _, addr string) (net.Conn, error) { return host.Dial(ctx, addr) },
		},
	})
	t.Cleanup(func() {
		cl.Close()
		s.Stop()
		network.Close()
	})
	return cl
}

// TestCommitFiles checks that the files of all parts are committed together with the job, and that
// the client receives the reason if the commit fails.
func TestCommitFiles(t *testing.T) {
	refuse := func(err error, times int) func(state.Entry) (client.Outcome, error) {
		return func(e state.Entry) (client.Outcome, error) {
			if e.Kind != state.JobCommit {
				return client.Outcome{}, nil
			}
			if times--; times < 0 {
				return client.Outcome{Index: 9}, nil
			}
			return client.Outcome{Err: err}, nil
		}
	}
	const (
		progress     = "; 7 rows in more.csv; 5 rows in out.csv; 30 rows read"
		commit       = "log: commit out.csv and the next epoch with 12 rows"
		commitFolder = "log: commit d/part-00000 and the next epoch with 12 rows"
		damaged      = "invalid request: cbor: 1 bytes of extraneous data starting at index 1"
		damagedBlock = "rpc error: code = InvalidArgument desc = invalid block: 0-byte ID, 0 bytes of content"
	)
	inFolder := &api.WrittenFile{Folder: "d/", Mode: api.WriteMode(sdfs.Append)}
	alone := &api.WrittenFile{}
	for name, tc := range map[string]struct {
		file   *api.WrittenFile
		answer func(state.Entry) (client.Outcome, error)
		want   []string
	}{
		"done":         {alone, nil, []string{"client: done" + progress, commit}},
		"no epoch":     {alone, nil, []string{"client: done" + progress, "log: commit out.csv with 12 rows"}},
		"store closed": {alone, nil, []string{"error: rpc error: code = Aborted desc = the file store is closed"}},
		"others were first": {alone,
			refuse(&state.Refusal{Reason: namespace.ErrConflict, Name: "out.csv"}, 1), []string{
				"client: changed: \"out.csv\": the file was changed concurrently" + progress, commit,
				`log: end failed "\"out.csv\": the file was changed concurrently"`,
			}},
		"refused": {alone, refuse(&state.Refusal{Reason: namespace.ErrName, Name: "out.csv"}, 1), []string{
			"client: failed: \"out.csv\": invalid file name" + progress, commit,
			`log: end failed "\"out.csv\": invalid file name"`,
		}},
		"lease ended": {alone, refuse(namespace.ErrLeaseEnded, 1),
			[]string{commit, `log: retry "the lease has expired"`, "error: the job must be retried"}},
		"job over":      {alone, refuse(state.ErrJobOver, 1), []string{commit, "error: the job must be retried"}},
		"other attempt": {alone, refuse(state.ErrAttempt, 1), []string{commit, "error: the job must be retried"}},
		"no job":        {alone, refuse(state.ErrNoJob, 1), []string{commit, "error: the job must be retried"}},
		"not known": {alone, refuse(state.ErrStale, 9), []string{
			commit, commit, "error: rpc error: code = Aborted desc = the change may or may not have taken effect: the request is too old to be retried",
		}},
		"folder changed": {inFolder, refuse(&state.Refusal{Reason: namespace.ErrExists, Name: "d/part-00000"}, 2),
			append([]string{"client: done" + progress}, slices.Repeat([]string{commitFolder}, 3)...)},
		"changes for ever": {inFolder, refuse(&state.Refusal{Reason: namespace.ErrExists, Name: "d/part-00000"}, 99),
			slices.Concat(
				[]string{
					"client: failed: \"d/part-00000\": the file already exists" + progress,
				}, slices.Repeat([]string{commitFolder}, maxCommits), []string{
					`log: end failed "\"d/part-00000\": the file already exists"`,
				},
			)},
		"damaged": {&api.WrittenFile{Entry: []byte{0xf6, 0}}, nil,
			[]string{"client: failed: " + damaged + progress, `log: end failed "` + damaged + `"`}},
		"damaged block": {&api.WrittenFile{Blocks: []*api.StagedBlock{{Staged: &api.StageResponse{}}}}, nil, []string{
			"client: failed: " + damagedBlock + progress, `log: end failed "` + damagedBlock + `"`,
		}},
	} {
		r := recordJob(t, fileGraph(), 1, 2)
		cl := connectLeader(t, r.record)
		b := files.NewBackend(cl, blocks.NewClientStore(cl.Call, 1<<20, 1<<20))
		r.gateway.cfg.Backend, r.gateway.cfg.Store = b, sdfs.NewStore(b, files.ClientBlockSizes)
		r.record.answer = tc.answer
		f := tc.file
		if f.GetEntry() == nil {
			e := namespace.Entry{Kind: namespace.Create, Name: "out.csv"}
			if f.GetFolder() != "" {
				e.Name = "d/part-00000"
			}
			data, err := namespace.Encode(e)
			if err != nil {
				t.Fatal(err)
			}
			f = &api.WrittenFile{Entry: data, Folder: f.GetFolder(), Mode: f.GetMode(), Blocks: f.GetBlocks()}
		}
		if name != "no epoch" {
			r.continuous = 3
		}
		if name == "store closed" {
			_ = r.gateway.cfg.Store.Close()
		}
		r.attempt.parts[nodeOf(1).Node].end = &api.PartOver{Files: []*api.WrittenFile{f}}
		r.attempt.parts[nodeOf(1).Node].progress.Written = []*api.Written{{Path: "out.csv", Rows: 5}}
		r.attempt.parts[nodeOf(2).Node].progress.Written = []*api.Written{{Path: "more.csv", Rows: 7}}
		if got, want := r.outcome(r.finishAttempt(r.attempt, &api.PartOver{})), strings.Join(tc.want,
			"\n"); got != want {
			t.Errorf("%s:\n%s\nnot\n%s", name, got, want)
		}
		if next, _ := r.gateway.nextEpochs.takeEpoch(3,
			state.ID{8}); (next == r.record.State().Index()) != (strings.HasPrefix(tc.want[0], "client: done") &&
			r.continuous != 0) {
			t.Errorf("%s: the next epoch is job %d", name, next)
		}
		if countDurations(r.gateway) != (r.continuous == 0) {
			t.Errorf("%s: the time of an epoch counts", name)
		}
	}
}
