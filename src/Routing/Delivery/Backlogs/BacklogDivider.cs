using Weir.Routing.Delivery.Committing;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Divides backlogs among endpoints by their routes, oldest fragments first. It stores no fragment again, so
/// it works with a full spool. One caller at a time.</summary>
/// <remarks>Entries that no route takes stay in their lane. The divider remembers how far it has read each such lane,
/// so that not every reload decodes it again.</remarks>
internal sealed class BacklogDivider(ISpool spool, Committer committer)
{
    // The limits of one transaction.
    private const int FragmentsMax = 256;
    private const long BytesMax = 2L << 20;

    private readonly Dictionary<LaneKey, (string Rules, long To)> _divided = [];

    /// <summary>The total number of fragments of which a target has got entries.</summary>
    public long FragmentsShared { get; private set; }

    /// <summary>Whether the fragments up to an id have already been divided in this way.</summary>
    public bool HasDivided(BacklogAction.Divide division, long lastId) => GetDividedTo(division) >= lastId;

    /// <summary>Call it for lanes that have got older fragments, or must be divided again for another reason.</summary>
    public void Forget(IEnumerable<LaneKey> lanes)
    {
        foreach (var lane in lanes) _divided.Remove(lane);
    }

    public void Keep(IEnumerable<LaneKey> backlogged) => Forget([.. _divided.Keys.Except(backlogged)]);

    /// <summary>Divides most of a backlog while commits continue, because decoding a large one takes long. The affected
    /// lanes must be stopped, and be reloaded afterwards.</summary>
    public async ValueTask BeginAsync(BacklogAction.Divide division, CancellationToken cancel)
    {
        try
        {
            var backlogs = await spool.ListBacklogsAsync(cancel);
            var lastId = backlogs.FirstOrDefault(backlog => backlog.Lane == division.Lane).LastId;
            await DivideAsync(division, lastId, write => committer.RunBetweenCommitsAsync(write, cancel, true), cancel);
        }
        catch (IOException)
        {
            // FinishAsync continues from here, and reports the failure if it persists.
        }
    }

    /// <summary>Divides the rest of a backlog. Call it between two commits.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public ValueTask FinishAsync(BacklogAction.Divide division) =>
        DivideAsync(division, long.MaxValue, write => write(), CancellationToken.None);

    private static string DescribeRules(BacklogAction.Divide division) => division.Routes.Text
        + string.Concat(division.Targets.Select(target => $"{target.Endpoint}\0{target.IsSkipped}\0"));

    private static FragmentDivision Divide(BacklogAction.Divide division, Fragment fragment, FragmentSlices slices)
    {
        slices.Read(fragment);
        var from = division.Lane.Endpoint;
        var shares = new List<FragmentShare>();
        foreach (var target in division.Targets)
        {
            // Entries that may stay with their endpoint are not offered to others, which got their own copies.
            var entries = slices.Select(choice => choice.Contains(target.Endpoint)
                && (!division.IsCheck || target.Endpoint == from || !choice.Contains(from)));
            if (!entries.IsEmpty) shares.Add(new FragmentShare(target, entries));
        }

        return new FragmentDivision(fragment.Id, shares);
    }

    private long GetDividedTo(BacklogAction.Divide division)
    {
        var divided = _divided.GetValueOrDefault(division.Lane);
        return divided.Rules == DescribeRules(division) ? divided.To : 0;
    }

    /// <param name="run">Runs a write at a time when no commit is in progress.</param>
    private async ValueTask DivideAsync(
        BacklogAction.Divide division, long lastId, Func<Func<ValueTask>, ValueTask> run, CancellationToken cancel)
    {
        var slices = new FragmentSlices(division.Routes);
        var after = GetDividedTo(division);
        while (after < lastId)
        {
            var read = await spool.ReadWholeAsync(division.Lane, after, FragmentsMax, BytesMax, cancel);
            if (read.Count == 0) return;

            var divisions = read.Select(fragment => Divide(division, fragment, slices)).ToList();
            foreach (var fragment in read) fragment.Release();
            await run(async () => FragmentsShared +=
                await spool.DivideAsync(division.Lane, divisions, division.RestTo, CancellationToken.None));
            after = divisions[^1].FragmentId;
            _divided[division.Lane] = (DescribeRules(division), after);
        }
    }
}
