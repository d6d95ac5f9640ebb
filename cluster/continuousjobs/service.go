package continuousjobs

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/cluster/state"
)

// Service lists and changes continuous jobs for clients. It implements api.StreamsServer.
type Service struct {
	api.UnimplementedStreamsServer
	Supervisor *Supervisor
	Dial       func(addr string) (grpc.ClientConnInterface, error)
	// RequireRole returns an error if the caller does not have the required role. UserName returns
	// the caller's name.
	RequireRole func(ctx context.Context, need identity.Role) error
	UserName    func(ctx context.Context) string
	// Audit records a client's action in the audit log.
	Audit func(ctx context.Context, action string, fields ...zap.Field)
}

// Create implements api.StreamsServer.
func (s *Service) Create(ctx context.Context, req *api.CreateStreamRequest) (*api.CreateStreamResponse, error) {
	if err := s.RequireRole(ctx, identity.Write); err != nil {
		return nil, err
	}
	spec := state.ContinuousJobSpec{
		Name: req.GetName(), User: s.UserName(ctx), Text: req.GetText(), Params: req.GetParams(),
		Settings: req.GetSettings(),
		Programs: !req.GetWithoutAdmin() && s.RequireRole(ctx, identity.Admin) == nil,
	}
	if len(req.GetKey()) != len(state.ID{}) {
		return nil, status.Error(codes.InvalidArgument, "the request key must be 16 bytes long")
	}
	if err := state.CheckContinuousJob(spec); err != nil {
		return &api.CreateStreamResponse{Refusal: client.EncodeRefusal(err)}, nil
	}
	if err := s.checkCreatorMayRun(spec); err != nil {
		return nil, err
	}
	if err := s.checkURLs(spec); err != nil {
		return nil, err
	}
	e, now, refused, err := s.admitJob(ctx, state.Entry{
		Kind: state.StreamCreate, Key: state.ID(req.GetKey()), Spec: spec,
	}, req.GetReplace())
	if err != nil {
		return nil, err
	}
	job, known := now.ContinuousJobByName(spec.Name)
	resp := &api.CreateStreamResponse{}
	if known {
		resp.Job = fullJobInfo(now, job)
	}
	if refused != nil {
		same := known && job.Spec.Text == spec.Text && maps.Equal(job.Spec.Params, spec.Params) &&
			maps.Equal(job.Spec.Settings, spec.Settings)
		resp.Existed = errors.Is(refused, state.ErrJobName)
		if !(resp.Existed && req.GetSame() && same) {
			resp.Refusal = client.EncodeRefusal(refused)
		}
		return resp, nil
	}
	s.Audit(ctx, map[bool]string{false: "create job", true: "replace job"}[e.Stream != 0],
		zap.String("name", spec.Name))
	return resp, nil
}

// checkCreatorMayRun rejects a job if its creator lacks the role needed to run its epochs.
func (s *Service) checkCreatorMayRun(spec state.ContinuousJobSpec) error {
	parse := s.Supervisor.cfg.ParseFiles
	if spec.Programs || parse == nil {
		return nil
	}
	files := parse(spec.Text, spec.Params)
	if files.RunsProgram {
		return status.Errorf(codes.PermissionDenied, "job %s runs a program, which requires the admin role", spec.Name)
	}
	if i := slices.IndexFunc(files.Writes, state.IsProtected); i >= 0 {
		return queryjobs.ProtectedFileError(files.Writes[i])
	}
	return nil
}

// checkURLs rejects a job that connects to a broker or database that the operator does not allow.
func (s *Service) checkURLs(spec state.ContinuousJobSpec) error {
	cfg := s.Supervisor.cfg
	if cfg.ParseFiles == nil || cfg.Connectors == nil {
		return nil
	}
	for _, url := range cfg.ParseFiles(spec.Text, spec.Params).Connects {
		if err := cfg.Connectors.CheckURL(url); err != nil {
			return status.Error(codes.PermissionDenied, err.Error())
		}
	}
	return nil
}

// maxComparisons limits how many times a new job is checked for conflicts when other jobs keep
// changing concurrently.
const maxComparisons = 10

// admitJob proposes an entry that creates a job or, if replace is true, replaces the query of the
// existing job with that name. It rejects a job whose files conflict with those of another job. If
// another job changes after the conflict check, the state machine rejects the entry and admitJob
// repeats the check.
func (s *Service) admitJob(
	ctx context.Context, create state.Entry, replace bool,
) (e state.Entry, now *state.State, refused, err error) {
	cfg := s.Supervisor.cfg
	for try := 1; ; try++ {
		e = create
		before, old := queryjobs.LatestState(ctx, cfg.Client, cfg.Log, cfg.Self.Node)
		if old != "" {
			return e, nil, nil, status.Error(codes.Aborted, old)
		}
		job, known := before.ContinuousJobByName(e.Spec.Name)
		if known && replace && job.Key != e.Key {
			e.Kind, e.Stream = state.StreamReplace, job.ID
		}
		if why := s.unsupportedReason(ctx, e.Kind); why != "" {
			return e, before, &state.Refusal{Reason: errOldServers, Name: e.Spec.Name, Detail: why}, nil
		}
		// Skip the conflict check if a job with this name already exists. An earlier attempt of
		// this request may have created it.
		if !known || e.Stream != 0 {
			if refused := s.Supervisor.checkOverlap(before, e.Spec, job); refused != nil {
				return e, before, refused, nil
			}
			if cfg.ParseFiles != nil && s.unsupportedReason(ctx, state.StreamAdmit) == "" {
				e.Kind, e.Since = state.StreamAdmit, before.Index()
			}
		}
		now, refused, err = s.propose(ctx, e)
		if e.Kind != state.StreamAdmit || !errors.Is(refused, state.ErrAttempt) || try == maxComparisons {
			return e, now, refused, err
		}
	}
}

var errOldServers = errors.New("some servers do not support this kind of job yet")

// unsupportedReason returns the reason why an entry of the given kind cannot be proposed yet, or ""
// if the entry can be proposed. A server running an older version would stop on an entry that it
// cannot decode.
func (s *Service) unsupportedReason(ctx context.Context, kind state.Kind) string {
	now := s.Supervisor.cfg.Log.State()
	if kind == state.StreamCreate && now.HadContinuousJobs() {
		return ""
	}
	for n := range now.Nodes() {
		if n.Status == state.Evicted || n.Status == state.Down || n.ID == s.Supervisor.cfg.Self.Node {
			continue
		}
		conn, err := s.Dial(n.Addr)
		var resp *api.StatusResponse
		if err == nil {
			asking, cancel := context.WithTimeout(ctx, answerTimeout)
			resp, err = api.NewNodeClient(conn).Status(asking, &api.StatusRequest{})
			cancel()
		}
		if err != nil {
			return fmt.Sprintf("cannot check that all servers support this feature because node %s is not "+
				"responding: %s", n.Name, status.Convert(err).Message())
		}
		if kind == state.StreamCreate && !resp.GetStreams() ||
			kind != state.StreamCreate && state.Kind(resp.GetEntries()) < kind {
			return fmt.Sprintf("node %s runs rainsql %s, which does not support this feature; "+
				"upgrade it to the same version as the other nodes", n.Name, resp.GetVersion())
		}
	}
	return ""
}

// Control implements api.StreamsServer.
func (s *Service) Control(ctx context.Context, req *api.ControlStreamRequest) (*api.ControlStreamResponse, error) {
	if err := s.RequireRole(ctx, identity.Write); err != nil {
		return nil, err
	}
	cfg := s.Supervisor.cfg
	now, old := queryjobs.LatestState(ctx, cfg.Client, cfg.Log, cfg.Self.Node)
	if old != "" {
		return nil, status.Error(codes.Aborted, old)
	}
	job, ok := now.ContinuousJob(req.GetId())
	if !ok {
		return &api.ControlStreamResponse{
			Refusal: client.EncodeRefusal(&state.Refusal{Reason: state.ErrNoJob, Name: fmt.Sprint(req.GetId())}),
		}, nil
	}
	e := state.Entry{Kind: state.StreamWant, Stream: job.ID}
	switch req.GetAction() {
	case api.StreamAction_RESUME:
		e.Wanted = state.Run
	case api.StreamAction_PAUSE:
		e.Wanted = state.Pause
	case api.StreamAction_DRAIN:
		e.Wanted = state.Drain
	case api.StreamAction_DROP:
		e.Kind = state.StreamDrop
	default:
		return nil, status.Errorf(codes.InvalidArgument, "unknown action %d", req.GetAction())
	}
	after, refused, err := s.propose(ctx, e)
	if err != nil {
		return nil, err
	}
	if refused == nil {
		s.Audit(ctx, strings.ToLower(req.GetAction().String())+" job", zap.String("name", job.Spec.Name))
	}
	if job, ok := after.ContinuousJob(job.ID); ok {
		return &api.ControlStreamResponse{Refusal: client.EncodeRefusal(refused), Job: fullJobInfo(after, job)}, nil
	}
	return &api.ControlStreamResponse{Refusal: client.EncodeRefusal(refused), Job: fullJobInfo(now, job)}, nil
}

// propose appends an entry to the Raft log. It returns the state after the entry is applied, and
// the state machine's rejection, if any.
func (s *Service) propose(ctx context.Context, e state.Entry) (now *state.State, refused, err error) {
	o, err := s.Supervisor.cfg.Client.Propose(ctx, e)
	if err == nil {
		now, err = s.Supervisor.cfg.Log.WaitApplied(ctx, o.Index)
	}
	if err != nil {
		return nil, nil, status.Error(codes.Aborted, err.Error()) // safe to retry
	}
	return now, o.Err, nil
}
