using System.Text;
using Weir.Node.Collect.Sources.FileLog.Operators;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Node.Collect.Sources.FileLog.Records;

/// <summary>The compiled settings for turning a component's lines into records.</summary>
/// <param name="BytesMax">Maximum size of a record's text.</param>
internal sealed record RecordPlan(
    OperatorList Operators, FileAttributeOptions Attributes, bool TrimsStart, bool TrimsEnd, int BytesMax);

/// <summary>Makes the records of one batch: gives each text its attributes, runs the operators, and writes
/// it.</summary>
internal sealed class RecordMaker(RecordPlan plan, RecordOrigin file, RecordWriter writer, RecordEvents events)
{
    private const string NoPodPath = "the path is not …/NAMESPACE_POD_UID/CONTAINER/N.log; "
        + "read /var/log/pods, or set add_metadata_from_filepath = false";

    public RecordPlan Plan => plan;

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

    public void NoteCut() => events.Cut.Increment();

    /// <returns>False if <c>on_error</c> drops the record.</returns>
    public bool Fail(ErrorRule rule, string cause)
    {
        events.Failed(rule, cause, file.FilePath);
        if (rule.Drops) Dropped++;
        return !rule.Drops;
    }

    private void Add(in JoinedLine line, AttributeSet resource)
    {
        var steps = plan.Operators.Steps;
        if (steps.Count == 0 && line.DockerAttributes.IsEmpty)
        {
            writer.Add(line, file.OfRecord, resource);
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
        };
        if (!line.Stream.IsEmpty) record.Attributes["log.iostream"] = Encoding.UTF8.GetString(line.Stream);
        if (!line.Tag.IsEmpty) record.Attributes["logtag"] = Encoding.UTF8.GetString(line.Tag);
        if (OttlJson.Parse(Encoding.UTF8.GetString(line.DockerAttributes)) is Dictionary<string, object?> more)
            record.Attributes["attrs"] = more;
        for (var i = 0; i < steps.Count; i++)
            if (steps[i].Step(record) is { } cause && !Fail(steps[i].OnError, cause)) return;
        if (record.Time != 0) file.LastTime = record.Time;
        writer.Add(record);
    }
}
