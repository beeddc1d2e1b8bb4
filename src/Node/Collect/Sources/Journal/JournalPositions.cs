using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Decides where reading resumes or starts in each <see cref="JournalSequence"/> of a journal.</summary>
/// <param name="since">For the journal of a namespace, when the component first started with its current
/// <c>namespaces</c> argument, in Unix microseconds. For the main journal, <see cref="long.MaxValue"/>.</param>
/// <seealso href="docs/formats/journal-positions.md"/>
internal sealed class JournalPositions(JournalSetting setting, AlloyStorage alloy, long since, bool isNamespace)
{
    /// <summary>The suffix after the folder in the position key of a namespace's journal.</summary>
    public const string NamespaceMark = " namespace";

    /// <summary>Separates the folder from the sequence in a key.</summary>
    public const string SequenceMark = " sequence ";

    /// <summary>The position key of this host's journal. A journal that is configured with <c>path</c> uses that path
    /// as its key instead.</summary>
    private const string HostJournal = "journal";

    private const string Version = "1";

    private readonly ISourcePositions _positions = setting.Positions;
    private readonly SourceKey _plainKey = new(setting.Host.Id,
        setting.Options.Path.Length == 0 ? HostJournal : setting.Options.Path + (isNamespace ? NamespaceMark : ""));

    // The sequence whose position key has no sequence suffix; empty if there is none.
    private string _first = JournalSequence.Journald;
    private long _since = long.MaxValue;

    /// <summary>The time at which reading starts in a sequence that has no position, in microseconds. For this host's
    /// journal, it is <c>max_age</c> before now. For a journal folder, it is <c>max_age</c> before the first start, and
    /// a restart does not move it, because a remote host may have begun to write there while Weir was
    /// stopped.</summary>
    public long Start => Math.Min(_since, setting.Now) - (setting.Options.MaxAge.Ticks / TimeSpan.TicksPerMicrosecond);

    public SourceKey GetKey(JournalSequence sequence) =>
        sequence.Name == _first ? _plainKey : _plainKey with { Key = _plainKey.Key + SequenceMark + sequence.Name };

    /// <summary>Loads the stored state. Must be called before the other members, once the journal has a
    /// sequence.</summary>
    /// <returns>False if the files have changed meanwhile.</returns>
    public async Task<bool> TryLoadAsync(
        IJournal journal, IReadOnlyList<JournalSequence> sequences, CancellationToken cancel)
    {
        if (setting.Options.Path.Length == 0) return true;
        var key = new SourceKey("journal folders", $"{_plainKey.Component} {_plainKey.Key}");
        var record = await _positions.ResumeAsync(key, cancel);
        var merged = await _positions.ResumeAsync(_plainKey, cancel);
        // Use the stored record of the folder only if its read positions still exist. Weir removes its own positions if
        // Promtail or Alloy has run since Weir last stopped.
        if (record?.Context.Split(' ') is [Version, var first] && ListStored().Count > 0)
        {
            _first = first;
            _since = record.Offset;
            return true;
        }

        _first = sequences.Count == 1 ? sequences[0].Name : "";
        _since = Math.Min(since, setting.Now);
        if (sequences.Count > 1 && (merged ?? FindLegacy()) is { } position
            && !await TrySplitAsync(journal, sequences, position, cancel)) return false;
        _positions.Begin(new SourcePosition(key, _since, $"{Version} {_first}")).Release();
        await _positions.ResumeAsync(key, cancel);
        return true;
    }

    /// <returns>Null if the sequence was never read.</returns>
    public async Task<SourcePosition?> ResumeAsync(SourceKey key, CancellationToken cancel) =>
        await _positions.ResumeAsync(key, cancel) ?? (key == _plainKey ? FindLegacy() : null);

    /// <summary>Reports the sequences whose files disappeared while Weir was stopped. Keeps the positions of the newest
    /// <see cref="PositionLimit.MissingMin"/> missing sequences, and removes the others.</summary>
    public void ReviewMissing(IReadOnlyList<JournalSequence> sequences)
    {
        var present = sequences.Select(sequence => GetKey(sequence).Key).ToHashSet();
        // The old position for the whole folder was split into one per sequence, so it is not missing.
        if (_first.Length == 0) present.Add(_plainKey.Key);
        var missing = ListStored().FindAll(position => !present.Contains(position.Source.Key));
        foreach (var position in missing)
        {
            if (JournalPlace.TryParse(position.Context, out var place))
                setting.Losses.ReportGone(position.Source, place, isDrained: false);
        }

        var oldestFirst = missing.OrderBy(position => JournalPlace.ReadTime(position.Context));
        foreach (var position in oldestFirst.SkipLast(PositionLimit.MissingMin))
        {
            _positions.Forget(position.Source);
            setting.Losses.Forget(position.Source);
        }
    }

    /// <summary>Converts a cursor for the whole folder, <paramref name="merged"/>, into a cursor for one
    /// sequence.</summary>
    /// <returns>The cursor of the sequence's last entry that had been read at <paramref name="merged"/>, or null if
    /// there is none.</returns>
    private static string? FindPassed(IJournal sequence, string merged)
    {
        if (!sequence.TrySeek(merged)) return null;
        while (sequence.Back(1) == 1)
            if (sequence.TryCursor(out var cursor) && !JournalPlace.IsTiedAfter(cursor, merged)) return cursor;
        return null;
    }

    /// <summary>Splits a cursor for the whole folder, as Promtail and Alloy store it and a spool can have it, into one
    /// cursor per sequence.</summary>
    private async Task<bool> TrySplitAsync(
        IJournal journal, IReadOnlyList<JournalSequence> sequences, SourcePosition position, CancellationToken cancel)
    {
        if (!JournalPlace.TryParse(position.Context, out var merged) || !journal.TrySeek(merged.Cursor)) return true;
        _since = Math.Min(_since, merged.StoredAt);
        var held = (int)Math.Clamp(merged.Index - position.Offset, 0, int.MaxValue);
        if (held > 0 && journal.TryNext())
        {
            // Step back to the entry before the lines that stages were holding. If the journal no longer has that
            // entry, there is no cursor to split.
            if (journal.Back(held) < held || !journal.TryCursor(out var before)) return true;
            merged = merged with { Cursor = before, Given = 0 };
        }

        foreach (var sequence in sequences)
        {
            using var opened = journal.TryOpen(sequence);
            if (opened is null) return false;
            var isOwner = sequence.Files.Any(file => file.SequenceId == merged.SequenceId);
            var cursor = isOwner ? merged.Cursor : FindPassed(opened, merged.Cursor);
            if (cursor is null) continue;
            var place = isOwner ? merged : new JournalPlace(0, 0, cursor, setting.Options.Matches);
            _positions.Begin(place.ToPosition(GetKey(sequence))).Release();
        }

        // The new positions must be durable before the record that marks the split as done.
        foreach (var sequence in sequences) await _positions.ResumeAsync(GetKey(sequence), cancel);
        return true;
    }

    private List<SourcePosition> ListStored() =>
    [
        .. _positions.List(_plainKey.Component).Where(position => position.Source == _plainKey
            || position.Source.Key.StartsWith(_plainKey.Key + SequenceMark, StringComparison.Ordinal)),
    ];

    private SourcePosition? FindLegacy()
    {
        var (host, options) = (setting.Host, setting.Options);
        var (file, name) = alloy.TryFind(host.Id, out var left) ? (left, host.Id)
            : (options.LegacyPosition?.File ?? "", options.LegacyPosition?.Name);
        var known = LegacyPositions.Read(file, host);
        var cursor = known.FindCursor($"cursor-{name}") ?? known.FindCursor($"journal-{name}");
        if (cursor is null) return null;
        setting.Metrics.LegacyPositions.Increment();
        host.Events.Log.Write(LogSeverity.Info, host.Id, "resuming from the legacy positions file",
            new("file", file), new("job", name));
        return new JournalPlace(0, 0, cursor, options.Matches).ToPosition(_plainKey);
    }
}
