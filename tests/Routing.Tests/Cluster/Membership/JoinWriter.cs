using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Routing.Tests.Cluster.Membership;

/// <summary>A simulated writer, which drives the real <see cref="ClusterJoin"/> and <see cref="SplitWatch"/>.</summary>
internal sealed class JoinWriter
{
    private const double AnswerSeconds = 3;

    private readonly JoinNetwork _network;
    private ClusterJoin _join = new();
    private ulong _incarnation;
    private bool _isRunning;
    private TimeSpan _pausedUntil;
    private JoinStep? _attempt; // of the current actor system
    private bool _hasNewKey; // since the actor system started
    private bool _needsOtherFamily;
    private bool _isChanged;
    private object? _wait; // identifies the wait in progress

    public JoinWriter(string id, JoinNetwork network)
    {
        Id = id;
        _network = network;
        System = new JoinSystem(this, network);
        Watch = new SplitWatch(0, network.Time);
        System.End();
    }

    public string Id { get; }

    public JoinSystem System { get; private set; }

    public SplitWatch Watch { get; private set; }

    private Introduction Self => new()
    {
        Id = Id, Address = Id, Incarnation = _incarnation, ActorAddress = System.Status == SystemStatus.Ended ? "" : Id,
        Members = { System.Members.Select(member => member.Writer.Id) },
        Unreachable = { System.Unreachable.Select(member => member.Writer.Id) },
    };

    public void Start()
    {
        if (_isRunning) return;
        _isRunning = true;
        _incarnation++;
        _join = new ClusterJoin();
        Watch = new SplitWatch(0, _network.Time);
        StartSystem();
    }

    public void Kill()
    {
        _isRunning = false;
        _wait = null;
        System.End();
    }

    public void Pause(double seconds) => _pausedUntil = _network.Now + TimeSpan.FromSeconds(seconds);

    public void RotateKey() => Run(() =>
    {
        _hasNewKey = true;
        Wake();
    });

    public void ChangeFamily() => Run(() =>
    {
        _needsOtherFamily = true;
        Wake();
    });

    /// <summary>Runs an action now, or after the writer's pause.</summary>
    public void Run(Action action)
    {
        if (_network.Now < _pausedUntil) _network.After(0.5, () => Run(action));
        else if (_isRunning) action();
    }

    public void NoteMembers()
    {
        Watch.NoteMembers(System.Members.Count);
        Wake();
    }

    private void StartSystem()
    {
        System = new JoinSystem(this, _network);
        _attempt = null;
        _hasNewKey = false;
        _needsOtherFamily = false;
        _join.OnStarted(_network.Now);
        System.Tick();
        Ask();
    }

    /// <summary>Continues later, unless the process is killed first.</summary>
    private void After(double seconds, Action action)
    {
        var incarnation = _incarnation;
        _network.After(seconds, () => Run(() =>
        {
            if (incarnation == _incarnation) action();
        }));
    }

    private void Ask()
    {
        var unsettled = Watch.ListUnsettled();
        var members = Self.Members;
        var asked = _network.Writers.FindAll(
            other => other != this && (!members.Contains(other.Id) || unsettled.Contains(other.Id)));
        var incarnation = _incarnation;
        List<Introduction> answers = [];
        var isDecided = false;
        foreach (var other in asked)
        {
            var request = Self;
            _network.Send(this, other, JoinPort.Grpc, () =>
            {
                var answer = other.Meet(request);
                _network.Send(other, this, JoinPort.Grpc, () => OnAnswer(answer));
            });
        }

        After(asked.Count == 0 ? 0.01 : AnswerSeconds, DecideOnce);

        void OnAnswer(Introduction answer)
        {
            if (isDecided || incarnation != _incarnation) return;
            if (Watch.NoteIntroduction(Self, answer)) Wake();
            answers.Add(answer);
            if (answers.Count == asked.Count) DecideOnce();
        }

        void DecideOnce()
        {
            if (isDecided) return;
            isDecided = true;
            var facts = new JoinFacts(Self, System.Status, answers, asked.Count)
            {
                HasNewKey = _hasNewKey, NeedsOtherFamily = _needsOtherFamily,
            };
            var step = _join.Next(facts, _network.Now);
            Assert.True(step is JoinStep.Restart || !(_hasNewKey || _needsOtherFamily), $"{Id} keeps its actor system");
            CarryOut(step);
        }
    }

    private Introduction Meet(Introduction other)
    {
        var self = Self;
        var isNew = Watch.NoteIntroduction(self, other);
        if (isNew || (self.Members.Count > 0 && ClusterChoice.Outranks(other, self))) Wake();
        return self;
    }

    private void CarryOut(JoinStep step)
    {
        if (step is JoinStep.Join or JoinStep.Found)
        {
            var isMoreSeeds = _attempt is JoinStep.Join && step is JoinStep.Join;
            Assert.True(_attempt is null || isMoreSeeds, $"{Id} joins and founds with one actor system");
            _attempt = step;
        }

        switch (step)
        {
            case JoinStep.Join join:
                Assert.DoesNotContain(Id, join.Seeds);
                System.Join(_network.Writers.FindAll(other => join.Seeds.Contains(other.Id)));
                Ask();
                break;
            case JoinStep.Found:
                System.Found();
                Ask();
                break;
            case JoinStep.Restart:
                System.End();
                After(_network.Random.NextDouble() * 3, StartSystem);
                break;
            case JoinStep.Wait wait:
                var current = _wait = new object();
                if (_isChanged) Wake();
                else if (wait.Duration != Timeout.InfiniteTimeSpan) After(wait.Duration.TotalSeconds, () =>
                {
                    if (_wait == current) Wake();
                });
                break;
        }
    }

    private void Wake()
    {
        _isChanged = _wait is null;
        if (_wait is null) return;
        _wait = null;
        After(0, Ask);
    }
}
