using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Pushing.Pushes;

/// <summary>Plays the driver, the queue and the endpoint of a push. The endpoint stores a request that gets a 204, or
/// whose answer is lost, and nothing of any other.</summary>
internal sealed class PushPlayer(PushRig rig, List<Fragment> fragments, Func<string[], string> answer)
{
    private Dictionary<Fragment, FragmentProgress> _progress = [];
    private PushTime _now;

    public Push Push { get; private set; } = new(rig.Context, fragments, Doubt.None, _ => null, default);

    public List<string> EverRejected { get; } = [];

    public int Saves { get; private set; }

    public List<string> Stored { get; } = [];

    /// <summary>Requests at the same time are joined by a plus sign.</summary>
    public List<string> Requests { get; } = [];

    /// <summary>Lines that the endpoint had, and that came again without being marked as in doubt.</summary>
    public List<string> Replayed { get; } = [];

    /// <summary>Asked after the endpoint has seen a request: whether a stop cancels it.</summary>
    public Func<bool> IsCancelled { get; init; } = () => false;

    public IEnumerable<string> Rejected => Push.Result.Rejected.SelectMany(letter => PushRig.ReadLines(letter.Entries));

    public void Stop()
    {
        _progress = Push.GetProgress();
        Kill();
    }

    /// <summary>Continues from the progress that was saved last.</summary>
    public void Kill() => Push = new Push(rig.Context, fragments, Doubt.Open, _progress.GetValueOrDefault, _now);

    /// <returns>False when the push has finished or stopped.</returns>
    public bool Step()
    {
        switch (Push.Next(_now))
        {
            case PushStep.Finish or PushStep.Stop:
                return false;
            case PushStep.Save save:
                _progress = save.Progress;
                Saves++;
                break;
            case PushStep.SendAll all:
                Requests.Add(string.Join('+', all.Parts.Select(part => Describe(part.CreateBody()))));
                Push.OnAnswers(all, [.. all.Parts.Select((part, index) => Send(part, part.CreateBody(), index))]);
                break;
            case PushStep.Attempt attempt:
                Step(attempt.Part, attempt.Attempts);
                break;
            case PushStep.LookUpAll all:
                Push.OnLookup(all, FindMissing(all.Body));
                break;
            case PushStep.Search search:
                Push.OnConclusion(search, Conclude(search.Part, search.Settled!.Value), _now);
                break;
        }

        return true;
    }

    private static string Describe(PushBody body) => string.Concat(PushRig.ReadLines(body));

    private void Step(PushPart part, RequestAttempts attempts)
    {
        switch (attempts.Step)
        {
            case PushStep.Send send:
                Requests.Add(Describe(send.Body));
                var result = Send(part, send.Body, 0);
                if (result is null) Stop();
                else attempts.OnAnswer(result.Value, _now.Elapsed);
                break;
            case PushStep.LookUp lookUp:
                var missing = FindMissing(part.CreateBody());
                var rest = missing.Length == 0 ? null : PushRig.Decode(part.Request.Fragments).Slice(missing);
                attempts.OnLookup(new(rest is null ? LookupOutcome.Found : LookupOutcome.Partly, rest), _now.Elapsed);
                Assert.True(lookUp.Body.IsInDoubt);
                break;
            default:
                _now = _now with { Elapsed = _now.Elapsed + TimeSpan.FromSeconds(30) };
                attempts.OnDone();
                break;
        }
    }

    private PushAnswer? Send(PushPart part, PushBody body, int index)
    {
        Push.OnSent(index);
        var lines = PushRig.ReadLines(body);
        if (part.Doubt == Doubt.None) Replayed.AddRange(lines.Intersect(Stored));
        var word = answer(lines);
        if (word is "204" or "lost") Stored.AddRange(lines);
        return IsCancelled() ? null : PushRig.Answer(word);
    }

    private int[] FindMissing(PushBody body) =>
        [.. PushRig.ReadLines(body).Index().Where(line => !Stored.Contains(line.Item)).Select(line => line.Index)];

    /// <summary>A search that knows what the endpoint has.</summary>
    private Conclusion Conclude(PushPart part, Settlement settled)
    {
        if (settled.Verdict == Verdict.Accepted) return Conclusion.Stored;
        var entries = PushRig.Decode(part.Request.Fragments);
        var missing = FindMissing(part.CreateBody());
        if (settled.Verdict == Verdict.TooLarge && missing.Length > 1)
            return new Conclusion { Resent = [[entries.Cut(missing[..1])], [entries.Cut(missing[1..])]] };
        entries.Refuse(missing, settled);
        if (missing.Length > 0) EverRejected.AddRange(PushRig.ReadLines(entries.Slice(missing)));
        return Conclusion.From(entries);
    }
}
