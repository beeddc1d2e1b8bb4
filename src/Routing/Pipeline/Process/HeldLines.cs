using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Pipeline.Process;

/// <summary>The lines that stages such as <c>stage.multiline</c> hold for a source that cannot read them again, such as
/// a push receiver. The lines are stored in the spool with each position of the source, so that the source can
/// acknowledge them while they are still held.</summary>
/// <remarks>
/// The source works in steps: it sends a batch, or releases lines, and then calls <see cref="EndStep"/>. The checkpoint
/// of a step covers both the lines that left the stages and the lines that are still held, so each line is always
/// either sent on or stored as held, never both.
/// After a restart, this class opens temporary inlets (standby inlets) that put the stored lines back into their
/// stages. The source's own inlets take the lines over with their first batch. Only the source's loop uses this type.
/// </remarks>
/// <param name="graph">The configured components; null if they are unknown.</param>
/// <seealso href="docs/formats/held-lines.md"/>
internal sealed class HeldLines(
    SourceKey source, ISourcePositions positions, Func<IReadOnlyList<ConfiguredComponent>?> graph, LabelSets labels,
    NodeEvents events) : IHeldLines, IDisposable
{
    /// <summary>The limit for the stored held lines of one source. Above it, the stages release all lines. It is four
    /// times the limit of one <c>stage.multiline</c>, which leaves room for branches and extracted values.</summary>
    public const int BytesMax = 32 * 1024 * 1024;

    private readonly List<Holder> _holders = [];
    private readonly List<ILogsInlet> _standby = [];
    private readonly List<(HolderKey Holder, byte[] Record)> _unclaimed = [];
    private SourcePosition _position = new(source, 0, "");
    private Checkpoint? _step;
    // Whether the current step has changed the held lines and has a reference to its checkpoint.
    private bool _isChanged;
    private bool _isInStandby;
    private int? _standbyRoute; // the HolderKey.Route for the temporary inlet that is being opened to restore lines
    private volatile bool _isInDoubt;

    /// <summary>The last position, with the lines that were held at that point.</summary>
    public SourcePosition Position => _position;

    /// <summary>Whether lines are held, or their release is not durable yet.</summary>
    public bool IsActive => _position.Held is not null || positions.Find(source)?.Held is not null;

    /// <summary>Whether a checkpoint was abandoned, so that the source may have to resume from its durable
    /// position.</summary>
    public bool IsInDoubt => _isInDoubt;

    /// <summary>Whether the source's clients are waiting for Weir to acknowledge a push. They may send nothing
    /// meanwhile, so this time must not count towards the timeout of held lines.</summary>
    public bool IsBlocked { get; set; }

    public bool IsOverLimit => _isChanged && _holders.Sum(one => one.Records.Sum(record => record.Length)) > BytesMax;

    void IHeldLines.NoteAbandoned() => _isInDoubt = true;

    /// <summary>Forgets what the stages hold, and continues from a durable position.</summary>
    public void Resume(SourcePosition? durable)
    {
        Dispose();
        (_position, _isInDoubt) = (durable ?? new SourcePosition(source, 0, ""), false);
        _unclaimed.Clear();
        foreach (var record in _position.Held ?? []) _unclaimed.Add((HeldRecord.ReadHeader(record).Holder, record));
    }

    /// <summary>Starts a step, and creates its checkpoint for the caller.</summary>
    /// <exception cref="PositionLostException">Earlier lines were abandoned: call <see cref="Resume"/>.</exception>
    public Checkpoint BeginStep(long offset, string context)
    {
        var position = _position with { Offset = offset, Context = context };
        _isInDoubt = false;
        _step = positions.Begin(position);
        (_position, _step.HeldLines) = (position, this);
        return _step;
    }

    /// <returns>Whether the held lines have changed, and must become durable.</returns>
    public bool EndStep()
    {
        var (step, isChanged) = (_step, _isChanged);
        (_step, _isChanged) = (null, false);
        if (!isChanged) return false;
        byte[][] records = [.. _holders.SelectMany(one => one.Records), .. _unclaimed.Select(one => one.Record)];
        _position = _position with { Held = records.Length == 0 ? null : records };
        step!.ReplaceHeld(_position.Held);
        step.Release();
        return true;
    }

    /// <summary>Ends a step that failed. The durable position keeps the lines that were held before it.</summary>
    public void AbandonStep()
    {
        if (_isChanged) _step!.Abandon();
        (_step, _isChanged) = (null, false);
    }

    /// <summary>Puts stored lines that no inlet holds, as after a restart, back into their stages, and releases those
    /// that are due. It opens temporary inlets (standby inlets) for this, because the source's own inlets restore lines
    /// only with their first batch.</summary>
    public async ValueTask ReleaseAsync(bool ending, CancellationToken cancel)
    {
        if (_unclaimed.Count + _standby.Count == 0) return;
        _isInStandby = true;
        try
        {
            if (_unclaimed.Count > 0 && graph() is { } components) await RecoverAsync(components, cancel);
            foreach (var inlet in _standby) await inlet.ReleaseAsync(ending, cancel);
        }
        finally
        {
            (_isInStandby, _standbyRoute) = (false, null);
        }

        foreach (var idle in _standby.FindAll(inlet => !inlet.HoldsLines))
        {
            _standby.Remove(idle);
            idle.Dispose();
        }
    }

    /// <summary>Registers an inlet at its first batch.</summary>
    /// <param name="forget">Makes the inlet forget its lines and its registration.</param>
    /// <returns>The registration. Its records are the stored lines that the inlet must restore.</returns>
    public Holder Attach(string component, Action forget)
    {
        var key = new HolderKey(component, _standbyRoute ?? 0);
        _standbyRoute = null;
        while (_holders.Exists(one => one.Key == key && (_isInStandby || !one.IsStandby)))
            key = key with { Route = key.Route + 1 };
        List<byte[]> records = [.. Claim(key)];
        if (records.Count > 0)
        {
            events.Log.Write(LogSeverity.Info, component, "restored held lines from the spool: they do not pass the "
                + "components before this one again", new("source", source.Component), new("lines", records.Count));
        }

        if (_holders.Find(one => one.Key == key) is { } standby)
        {
            records.AddRange(standby.Records);
            _holders.Remove(standby);
            standby.Forget();
        }

        _holders.Add(new Holder(key, _isInStandby, forget) { Records = records });
        return _holders[^1];
    }

    /// <summary>Removes the registration of an inlet that is closed. Lines that it still holds stay stored.</summary>
    public void Detach(Holder holder)
    {
        if (_holders.Remove(holder)) _unclaimed.AddRange(holder.Records.Select(record => (holder.Key, record)));
    }

    /// <summary>Notes what an inlet holds now. Call it before the released lines are sent.</summary>
    /// <returns>Whether the inlet's held lines have changed.</returns>
    public bool Update(Holder holder, IReadOnlyList<byte[]> records)
    {
        if (records.Count + holder.Records.Count == 0 || records.SequenceEqual(holder.Records)) return false;
        Change();
        holder.Records = records;
        return true;
    }

    /// <summary>Returns the current step's checkpoint with an added reference, for a batch of released lines. Begins a
    /// step if none is in progress.</summary>
    public Checkpoint RetainStep()
    {
        Change();
        _step!.Retain();
        return _step;
    }

    /// <summary>Makes all inlets forget their held lines. The copies in the spool are kept.</summary>
    public void Dispose()
    {
        foreach (var holder in _holders) holder.Forget();
        _holders.Clear();
        foreach (var inlet in _standby) inlet.Dispose();
        _standby.Clear();
    }

    private void Change()
    {
        if (_isChanged) return;
        if (_step is null) BeginStep(_position.Offset, _position.Context).IsAwaited = true;
        else _step.Retain();
        _isChanged = true;
    }

    private byte[][] Claim(HolderKey key)
    {
        byte[][] records = [.. _unclaimed.Where(one => one.Holder == key).Select(one => one.Record)];
        _unclaimed.RemoveAll(one => one.Holder == key);
        if (records.Length > 0) events.HeldSources.Stranded.TryRemove((source, key.Component), out _);
        return records;
    }

    private async ValueTask RecoverAsync(IReadOnlyList<ConfiguredComponent> components, CancellationToken cancel)
    {
        // Restore upstream components first. The inlet that is opened for one of them also restores the held lines of
        // the components downstream.
        for (var i = components.Count - 1; i >= 0; i--)
        {
            if (components[i].Component is not ProcessComponent process) continue;
            var id = components[i].Id;
            foreach (var (key, record) in _unclaimed.Where(one => one.Holder.Component == id)
                .DistinctBy(one => one.Holder).ToList())
            {
                if (!_unclaimed.Exists(one => one.Holder == key)) continue;
                _standbyRoute = key.Route;
                await SendAsync(process.Open(), CreateBatch(record), cancel);
            }
        }

        foreach (var (key, record) in _unclaimed.DistinctBy(one => one.Holder).ToList())
        {
            if (components.Any(component => component.Id == key.Component)) continue;
            var entrances = LineEntrances.Find(source.Component, components);
            if (entrances.Count == 0)
            {
                ReportStranded(key.Component);
                continue;
            }

            var batch = CreateBatch(record);
            foreach (var entry in Claim(key).Select(one => HeldEntry.Decode(one, labels)).OrderBy(one => one.Timestamp))
                entry.MoveTo(batch);
            events.Log.Write(LogSeverity.Warn, source.Component,
                "the component that held lines is no longer configured: they pass the source's whole pipeline again",
                new("held_by", key.Component), new("lines", batch.Count));
            await SendAsync(new FanOut(() => entrances), batch, cancel);
        }
    }

    private void ReportStranded(string component)
    {
        var fault = SpoolFaults.Stranded.Create(source.Component).With("held_by", component)
            .With("count", _unclaimed.Count(one => one.Holder.Component == component));
        if (!events.HeldSources.Stranded.TryAdd((source, component), fault)) return;
        events.Log.Write(LogSeverity.Error, source.Component, "acknowledged lines stay in the spool, because the "
            + "component that held them is no longer configured and their source has no pipeline: add either again",
            new LogField("held_by", component));
    }

    private LogBatch CreateBatch(byte[] record)
    {
        var checkpoint = RetainStep();
        return new LogBatch(record.Length, entries: 1)
        {
            Checkpoint = checkpoint, Arrival = HeldRecord.ReadHeader(record).Arrival,
        };
    }

    private ValueTask SendAsync(ILogsInlet standby, LogBatch batch, CancellationToken cancel)
    {
        _standby.Add(standby);
        return standby.SendAsync(batch, cancel);
    }

    /// <summary>The registration of a <see cref="ProcessInlet"/>.</summary>
    internal sealed class Holder(HolderKey key, bool isStandby, Action forget)
    {
        public HolderKey Key => key;

        public bool IsStandby => isStandby;

        public IReadOnlyList<byte[]> Records { get; set; } = [];

        public void Forget() => forget();
    }
}
