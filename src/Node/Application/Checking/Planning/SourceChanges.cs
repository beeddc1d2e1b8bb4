using Weir.Node.Collect.Docker;
using Weir.Node.Collect.Kubernetes.Events;
using Weir.Node.Collect.Kubernetes.Logs;
using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Journal;
using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Sampling;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Checking.Planning;

/// <summary>Finds the candidate's sources and labels for the inputs that the node reads now.</summary>
internal sealed class SourceChanges
{
    private readonly LabelSets _sets = new();
    private readonly Dictionary<string, Func<LabelSet, LabelSet?>> _labelings = [];
    private readonly Dictionary<string, ComponentState> _before;
    private readonly Dictionary<string, ComponentState> _after;
    private readonly ILookup<string, InputReader> _readersBefore;
    private readonly ILookup<string, InputReader> _readersAfter;
    private readonly IReadOnlyList<ComponentState> _allBefore;
    private readonly IReadOnlyList<ComponentState> _allAfter;
    private readonly HostPlan _plan;

    /// <param name="plan">Receives the warnings, and the list of what cannot be evaluated.</param>
    public SourceChanges(ReplayGraph before, ReplayGraph after, HostPlan plan, TimeProvider time)
    {
        _plan = plan;
        _allBefore = before.Components;
        _allAfter = after.Components;
        _before = before.Components.Where(ReplayGraph.IsLogSource).ToDictionary(source => source.Id);
        _after = after.Components.Where(ReplayGraph.IsLogSource).ToDictionary(source => source.Id);
        (_readersBefore, _readersAfter) = (ListReaders(_before.Values), ListReaders(_after.Values));

        ILookup<string, InputReader> ListReaders(IEnumerable<ComponentState> sources) => (
            from source in sources
            from input in SourceInputs.List(source, _sets, time).Distinct()
            where input.Labels is not null
            select (input.Input, Reader: new InputReader(source, input.Labels!)))
            .ToLookup(one => one.Input, one => one.Reader);
    }

    /// <summary>Whether <see cref="Assign"/> left out sampled lines.</summary>
    public bool HasSkippedLines { get; private set; }

    /// <summary>Reports the changes that need no sample: new, renamed and removed sources.</summary>
    public void Describe()
    {
        foreach (var source in _after.Values)
        {
            if (source.Options is null)
            {
                Note(source.Id, "it depends on a new or changed discovery or remote component, which must run first");
                continue;
            }
            var former = _before.Values.FirstOrDefault(one => FindSuccessor(one)?.Id == source.Id);
            if (former?.Options is not null) DescribeArguments(former, source);
            CheckAccess(source, former);
            if (SourceInputs.HasTargets(source)) DescribeInputs(source);
            else if (former is null) Note(source.Id, "new source");
            else if (former.Id != source.Id && !Inherits(source, former)
                && source.Options is JournalSourceOptions or EventSourceOptions or PodLogsOptions)
                WarnOfRereading(source, former.Id, "entries");
        }
        if (_after.Values.Any(source => source.Options is null)) return;
        var abandoned = _readersBefore.Where(input => !_readersAfter.Contains(input.Key))
            .SelectMany(input => input.Select(reader => (reader.Source.Id, input.Key))).DistinctBy(one => one.Id);
        foreach (var (id, input) in abandoned)
            _plan.Warn(PlanWarning.NoLongerRead, $"Inputs of {id} would no longer be read, such as {input}.");
        foreach (var source in _before.Values.Where(one => !SourceInputs.HasTargets(one) && FindSuccessor(one) is null))
            _plan.Warn(PlanWarning.NoLongerRead, $"The source {source.Id} would be removed.");
    }

    /// <summary>Pairs each sampled line with the sources that read it now and in the candidate. Lines for which those
    /// are unknown are left out.</summary>
    public IEnumerable<PlannedLine> Assign(SampledInput input)
    {
        var (id, key) = input.Source;
        if (input.Lines.Count == 0) Skip(id, "some of its inputs did not fit into the sample");
        if (_before.GetValueOrDefault(id) is not { Options: not null } source) return [];
        var readers = input.Lines.Select(line => line.Labels).Distinct()
            .ToDictionary(labels => labels, labels => FindReaders(new InputReader(source, labels), key));
        return input.Lines.Where(line => readers[line.Labels] is not null)
            .Select(line => new PlannedLine(input, line, new InputReader(source, line.Labels), readers[line.Labels]!));
    }

    private List<InputReader>? FindReaders(InputReader current, string key)
    {
        var source = current.Source;
        var readers = SourceInputs.HasTargets(source) ? FindByTarget(current, key) : FindByRules(current);
        var mayBeReplaced = _after.Values.Any(one => one.Name == source.Name && one.Options is null);
        return readers is [] && mayBeReplaced ? Skip(source.Id, "its lines may go to a source that must run") : readers;
    }

    private List<InputReader>? FindByTarget(InputReader current, string key)
    {
        var choices = SourceInputs.FindByPosition(key).Where(input => _readersBefore[input].Contains(current))
            .Select(input => Match(current, [.. _readersBefore[input]], [.. _readersAfter[input]])).ToList();
        if (choices.Count == 0) return Skip(current.Source.Id, "some of its targets changed during the sample");
        if (!choices[0].SequenceEqual(choices[^1]))
            Note(current.Source.Id, "the sample does not distinguish stderr from stdout; all lines count as stdout");
        return choices[0];
    }

    /// <summary>Returns the candidate's readers of an input that take the place of <paramref name="current"/>. If
    /// several sources read the input now, its lines are sampled once for each of them. Each of the candidate's readers
    /// is therefore matched to exactly one running reader, so that it gets each line only once.</summary>
    private static List<InputReader> Match(InputReader current, List<InputReader> before, List<InputReader> after)
    {
        var unused = before.ToList();
        var matched = new List<InputReader>();
        foreach (var reader in after.OrderByDescending(one => before.Max(old => GetSimilarity(old, one))))
        {
            var former = unused.MaxBy(old => GetSimilarity(old, reader)) ?? before[0];
            unused.Remove(former);
            if (former == current) matched.Add(reader);
        }
        return matched;

        static int GetSimilarity(InputReader old, InputReader next) =>
            (old.Source.Id == next.Source.Id ? 2 : 0) + (old.Labels.Equals(next.Labels) ? 1 : 0);
    }

    private List<InputReader>? FindByRules(InputReader current)
    {
        var id = current.Source.Id;
        if (FindSuccessor(current.Source) is not { Options: not null } next) return [];
        if (!_labelings.TryGetValue(id, out var predict))
            _labelings[id] = predict = SourceLabeling.Compare(current.Source, next, _sets);
        return predict(current.Labels) switch
        {
            null => Skip(next.Id, "its changed labels or relabel_rules need fields that the sample does not have"),
            { Count: 0 } => [],
            var labels => [new InputReader(next, labels)],
        };
    }

    /// <summary>Finds the candidate's source with the same id. For a source without targets, falls back to a new source
    /// of the same type whose arguments differ only in its labels, relabel rules or <c>forward_to</c>, and which
    /// therefore reads the same journal, topic or port.</summary>
    private ComponentState? FindSuccessor(ComponentState source) => _after.GetValueOrDefault(source.Id)
        ?? (SourceInputs.HasTargets(source) || source.Options is null ? null : _after.Values.FirstOrDefault(one =>
            one.Name == source.Name && !_before.ContainsKey(one.Id) && one.Options is not null
            && !SourceArguments.ListOtherChanges(source.Options, one.Options).Any()));

    private void DescribeArguments(ComponentState former, ComponentState source)
    {
        if (SourceArguments.ListOtherChanges(former.Options!, source.Options!).ToList() is [_, ..] changed)
            Note(source.Id, $"the change to {string.Join(", ", changed)}");
        if (SourceLabeling.RemovesFilter(former, source))
            Note(source.Id, "the lines and labels that its relabel_rules remove now");
    }

    private void CheckAccess(ComponentState source, ComponentState? former)
    {
        var inputs = ListInputs(_readersAfter).ToList();
        former ??= _before.Values.FirstOrDefault(one => one.Name == source.Name);
        var obstacle = SourceAccess.FindObstacle(
            source.Options!, former?.Options, inputs.Where(input => !_readersBefore.Contains(input)));
        if (inputs.Count == 0 && source.Options is FileSourceOptions)
        {
            if (ListInputs(_readersBefore).FirstOrDefault(input => !_readersAfter.Contains(input)) is { } lost)
                obstacle = $"no file matches, instead of {lost}";
            else if (!_before.ContainsKey(source.Id))
                _plan.Warn(PlanWarning.NoFiles, $"{source.Id} would find no file that it can read.");
        }
        if (obstacle is null) return;
        var error = $"{source.Id} cannot read its input: {obstacle}";
        _plan.Warn(PlanWarning.UnreadableSource, $"{error}.");
        _plan.Objection ??= RolloutFaults.Unreadable.Create(source.Id).With("error", error);

        IEnumerable<string> ListInputs(ILookup<string, InputReader> readers) =>
            readers.Where(input => input.Any(reader => reader.Source.Id == source.Id)).Select(input => input.Key);
    }

    private void DescribeInputs(ComponentState source)
    {
        var added = _readersAfter.Where(input => input.Any(IsOwn) && !_readersBefore[input.Key].Any(IsOwn))
            .Select(input => input.Key).ToList();
        var formerIds = added.SelectMany(input => _readersBefore[input]).Select(one => one.Source.Id).ToHashSet();
        if (formerIds.Count == 0 && !_before.ContainsKey(source.Id)) Note(source.Id, "new source");
        else if (added.Find(input => !_readersBefore.Contains(input)) is { } first)
            Note(source.Id, $"new inputs, such as {first}");
        foreach (var former in formerIds.Where(id => !Inherits(source, _before[id])))
            WarnOfRereading(source, former, source.Options is FileSourceOptions ? "files" : "container logs");

        bool IsOwn(InputReader reader) => reader.Source.Id == source.Id;
    }

    /// <summary>Whether a source would take over the positions of another, as <see cref="RenamedSources"/>
    /// decides.</summary>
    private bool Inherits(ComponentState source, ComponentState former)
    {
        if (_after.ContainsKey(former.Id)) return false;
        var hasSameRoute = SourceRoute.Calculate(source, _allAfter) == SourceRoute.Calculate(former, _allBefore);
        return source.Options switch
        {
            FileSourceOptions files => hasSameRoute || files.IsPromtailJob,
            JournalSourceOptions or DockerSourceOptions or PodLogOptions or PodLogsOptions or EventSourceOptions =>
                hasSameRoute && !_before.ContainsKey(source.Id),
            _ => false,
        };
    }

    private void WarnOfRereading(ComponentState source, string former, string inputs) => _plan.Warn(
        PlanWarning.ReadsAgain,
        (source.Options is FileSourceOptions { TailFromEnd: true }
            ? $"{source.Id} would skip the lines that {former} has not read yet"
            : $"{source.Id} would read the {inputs} of {former} again")
        + $", because positions belong to the component's name. To keep them, keep these {inputs} in {former}.");

    private void Note(string source, string reason) => _plan.NotEvaluated.Add($"{source}: {reason}");

    private List<InputReader>? Skip(string source, string reason)
    {
        Note(source, reason);
        HasSkippedLines = true;
        return null;
    }
}
