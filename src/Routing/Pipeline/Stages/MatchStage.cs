using System.Buffers;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>What to do with the entries that <c>stage.match</c> selects.</summary>
public enum MatchAction
{
    /// <summary>Matching entries run through the nested stages. The others pass unchanged.</summary>
    Keep,

    /// <summary>Matching entries are dropped and counted.</summary>
    Drop,
}

/// <summary><c>stage.match</c> runs stages only for the entries that a selector matches, or
/// drops these entries.</summary>
[BlockName("stage.match")]
public sealed record MatchOptions : IStageOptions, IValidated
{
    /// <summary>Selector with optional line filters in LogQL, such as <c>{app="x"} |= "text"</c>.</summary>
    [Argument("selector", Required = true)]
    public string Selector { get; init; } = "";

    /// <summary>What happens to the entries that match.</summary>
    [EmptyIsDefault]
    [Argument("action")]
    public MatchAction Action { get; init; }

    /// <summary>Reason in the metric that counts dropped lines.</summary>
    [Argument("drop_counter_reason")]
    public string Reason { get; init; } = "match_stage";

    /// <summary>Has no effect.</summary>
    [Argument("pipeline_name")]
    public string PipelineName { get; init; } = "";

    [BlockSequence]
    public IReadOnlyList<IStageOptions> Stages { get; init; } = [];

    public void Validate(OptionProblems problems)
    {
        try
        {
            LogQlParser.ParseMatcher(Selector);
        }
        catch (LogQlException refused)
        {
            problems.Add("selector", refused.Message, "use a selector such as {app=\"nginx\"} |= \"error\"");
        }

        if (Action == MatchAction.Keep && Stages.Count == 0)
            problems.AddToBlock("has no nested stage", "add at least one, or set action = \"drop\"");
        if (Action == MatchAction.Drop && Stages.Count > 0)
            problems.Add("action", "is \"drop\", but the block has nested stages", "remove them, or the action");
    }

    public Stage Compile(StageCompiler compiler)
    {
        var query = LogQlParser.ParseMatcher(Selector);
        LineFilter[] filters = [.. query.Stages.Cast<LineFilterStage>().Select(stage => stage.Filter)];
        var matcher = new EntryMatcher(query.Selector, filters);
        return Action == MatchAction.Drop
            ? new MatchDropStage(matcher, compiler.Dropped(Reason.Length == 0 ? "match_stage" : Reason))
            : new MatchStage(matcher, compiler.Compile(Stages));
    }
}

/// <summary>Matches entries against a stream selector and line filters. The selector's result is cached for each label
/// set. Thread-safe.</summary>
internal sealed class EntryMatcher(StreamSelector selector, LineFilter[] filters)
{
    private readonly LabelSetAnswers<bool> _selects = new(selector.IsMatch);

    public bool IsMatch(StageBatch batch, int entry)
    {
        ref readonly var at = ref batch.Lines[entry];
        if (!_selects.Of(at.Labels)) return false;
        foreach (var filter in filters)
            if (!filter.IsMatch(batch.Lines.Line(at))) return false;
        return true;
    }
}

internal sealed class MatchDropStage(EntryMatcher matcher, DropCounter dropped) : Stage
{
    public override void Apply(StageBatch batch)
    {
        var live = batch.Live;
        var kept = 0;
        foreach (var entry in live)
            if (!matcher.IsMatch(batch, entry)) live[kept++] = entry;
        batch.Truncate(kept, dropped);
    }
}

/// <summary>Runs nested stages on the matching entries, and then merges them with the others in their original
/// order.</summary>
internal sealed class MatchStage(EntryMatcher matcher, StageChain stages) : Stage
{
    public StageChain Stages => stages;

    public override bool HoldsLines => stages.HoldsLines;

    public override long EarliestHeld => stages.EarliestHeld;

    public override Stage Instantiate()
    {
        var instance = stages.Instantiate();
        return ReferenceEquals(instance, stages) ? this : new MatchStage(matcher, instance);
    }

    public override void Apply(StageBatch batch)
    {
        var live = batch.Live;
        var others = ArrayPool<int>.Shared.Rent(Math.Max(live.Length, 1));
        var (matching, other) = (0, 0);
        foreach (var entry in live)
        {
            if (matcher.IsMatch(batch, entry)) live[matching++] = entry;
            else others[other++] = entry;
        }

        batch.Truncate(matching);
        if (matching > 0) batch.TakeLabelsAsValues();
        stages.Apply(batch);
        if (other > 0) batch.Merge(others.AsSpan(0, other));
        ArrayPool<int>.Shared.Return(others);
    }
}
