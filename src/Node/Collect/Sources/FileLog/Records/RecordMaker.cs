using System.Text;
using Weir.Node.Collect.Sources.FileLog.Operators;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Node.Collect.Sources.FileLog.Records;

/// <summary>The compiled settings for turning a component's lines into records.</summary>
/// <param name="BytesMax">Maximum size of a record's text.</param>
internal sealed record RecordPlan(
    OperatorList Operators, FileAttributeOptions Attributes, bool TrimsStart, bool TrimsEnd, int BytesMax)
{
    /// <summary>The highest <see cref="BytesMax"/>, which is the capacity of a fragment.</summary>
    public const int BytesLimit = 1024 * 1024;
}

/// <summary>Makes the records of one batch: gives each text its attributes, runs the operators, and writes
/// it.</summary>
/// <param name="writer">Null in a trial run, which only finds where records end.</param>
/// <param name="events">Null in a trial run.</param>
internal sealed class RecordMaker(RecordPlan plan, RecordOrigin file, RecordWriter? writer, RecordEvents? events)
{
    private const string NoCombineField = "combine_field is missing or not a string";

    private const string NoPodPath = "the path is not …/NAMESPACE_POD_UID/CONTAINER/N.log; "
        + "read /var/log/pods, or set add_metadata_from_filepath = false";

    // The group of each recombine operator, at the operator's index.
    private readonly RecordGroup?[] _groups =
    [
        .. plan.Operators.Steps.Select(step =>
            step.Recombine is { } rule ? new RecordGroup(rule, RecordPlan.BytesLimit) : null),
    ];

    public RecordPlan Plan => plan;

    /// <summary>The <see cref="FileRecord.Start"/> of the next record.</summary>
    public long? NextStart { get; set; }

    /// <summary>The unfinished group with the earliest lines, which is that of the last operator that has one.
    /// </summary>
    public RecordGroup? OldestGroup => Array.FindLast(_groups, group => group?.IsOpen == true);

    /// <summary>Whether the lines were already in the file when it was opened.</summary>
    public bool IsBacklog { get; init; }

    /// <summary>Records that <c>on_error</c> has dropped.</summary>
    public int Dropped { get; private set; }

    private static ReadOnlySpan<byte> Spaces => " \t\r\n"u8;

    public ReadOnlySpan<byte> TrimEnd(ReadOnlySpan<byte> text) => plan.TrimsEnd ? text.TrimEnd(Spaces) : text;

    /// <summary>Adds a line or a multiline block. Empty text produces no record, and overlong text produces
    /// several.</summary>
    public void AddText(ReadOnlySpan<byte> text, long observed)
    {
        for (text = TrimEnd(plan.TrimsStart ? text.TrimStart(Spaces) : text); !text.IsEmpty; observed++)
        {
            var length = Math.Min(text.Length, plan.BytesMax);
            while (length < text.Length && (text[length] & 0xc0) == 0x80) length--; // do not split a UTF-8 character
            if (length < text.Length) NoteCut();
            Add(new JoinedLine { Body = text[..length], Observed = observed }, file.OfResource);
            text = text[length..];
        }
    }

    public void AddOfContainer(in JoinedLine line, ContainerOperator container)
    {
        if (!container.ReadsPath) Add(line, file.OfResource);
        else if (file.OfPod is { } pod) Add(line, pod);
        else if (Fail(container.OnError, NoPodPath)) Add(line, file.OfResource);
    }

    /// <summary>Ends the unfinished groups of <c>recombine</c>, after the last line.</summary>
    public void Finish()
    {
        for (var i = 0; i < _groups.Length; i++) EndGroup(i);
    }

    public void NoteCut() => events?.Cut.Increment();

    /// <returns>False if <c>on_error</c> drops the record.</returns>
    public bool Fail(ErrorRule rule, string cause)
    {
        events?.Failed(rule, cause, file.FilePath);
        if (rule.Drops) Dropped++;
        return !rule.Drops;
    }

    private void Add(in JoinedLine line, AttributeSet resource)
    {
        if (plan.Operators.Steps.Count == 0 && line.DockerAttributes.IsEmpty)
        {
            writer?.Add(line, file.OfRecord, resource);
            return;
        }

        var record = new FileRecord
        {
            Body = Encoding.UTF8.GetString(line.Body),
            Attributes = file.OfRecord.Copy(),
            Resource = resource.Copy(),
            Observed = line.Observed,
            Evidence = new TimeEvidence(line.Observed, IsBacklog, file.LastTime),
            Time = line.Time,
            Start = NextStart,
        };
        NextStart = null;
        if (!line.Stream.IsEmpty) record.Attributes["log.iostream"] = Encoding.UTF8.GetString(line.Stream);
        if (!line.Tag.IsEmpty) record.Attributes["logtag"] = Encoding.UTF8.GetString(line.Tag);
        if (OttlJson.Parse(Encoding.UTF8.GetString(line.DockerAttributes)) is Dictionary<string, object?> more)
            record.Attributes["attrs"] = more;
        Run(record, first: 0);
    }

    /// <summary>Runs the operators from this index on, and writes the record unless one drops or holds it.</summary>
    private void Run(FileRecord record, int first)
    {
        var steps = plan.Operators.Steps;
        for (var i = first; i < steps.Count; i++)
        {
            var cause = _groups[i] is { } group ? Combine(record, group, i) : steps[i].Step!(record);
            if (cause is null && _groups[i] is not null) return;
            if (cause is not null && !Fail(steps[i].OnError, cause)) return;
        }

        if (record.Time != 0) file.LastTime = record.Time;
        writer?.Add(record);
    }

    /// <returns>An error message, or null if the record has joined a group.</returns>
    private string? Combine(FileRecord record, RecordGroup group, int index)
    {
        if (!group.Rule.Field.TryGet(record, out var value) || value is not string text)
        {
            EndGroup(index); // so that the record does not overtake earlier ones
            return NoCombineField;
        }

        var isMarked = group.Rule.IsMarked(record);
        if (group.EndsBefore(record, text, isMarked)) EndGroup(index);
        if (group.Add(record, text, isMarked)) EndGroup(index);
        return null;
    }

    private void EndGroup(int index)
    {
        if (_groups[index]?.Take() is { } joined) Run(joined, index + 1);
    }
}
