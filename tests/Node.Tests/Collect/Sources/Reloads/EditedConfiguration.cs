namespace Weir.Node.Tests.Collect.Sources.Reloads;

/// <summary>A configuration that stays valid under random edits. Its sources send into a chain of
/// <c>loki.process</c> components, whose stages neither drop nor join lines.</summary>
internal sealed class EditedConfiguration
{
    private static readonly string[] Stages =
    [
        "stage.static_labels { values = {site = \"a\"} }",
        "stage.regex { expression = \"(?P<kind>line_[A-Za-z]+)\" }",
        "stage.labels { values = {kind = \"\"} }",
        "stage.limit {\nrate = 1500\nburst = 5\n}", // backpressure keeps batches in flight during a reload
        "stage.drop { expression = \"never\" }",
        "stage.multiline {\nfirstline = \"line_\"\nmax_wait_time = \"100ms\"\n}",
        "stage.multiline {\nfirstline = \".\"\nmax_wait_time = \"3s\"\n}",
        "stage.match {\nselector = \"{site=\\\"a\\\"}\"\nstage.multiline { firstline = \"line_\" }\n}",
    ];

    private readonly Random _random;
    private readonly List<Source> _sources = [];
    private readonly List<Process> _chain = [];
    private readonly List<Input> _removed = [];
    private readonly Action[] _edits;
    private int _names;

    public EditedConfiguration(IEnumerable<Input> inputs, Random random)
    {
        _random = random;
        for (var i = 0; i < 2; i++) _chain.Add(new Process(CreateName(), [Pick(Stages), Pick(Stages)]));
        foreach (var input in inputs) Place(input);
        _edits =
        [
            RenameSource, SplitSource, MergeSources, SwapInputs, ChangeArguments, Reroute, RemoveInput, RestoreInput,
            Reorder, RenameProcess, SplitProcess, MergeProcesses, RemoveProcess, ReplaceStage,
        ];
    }

    /// <returns>The name of the edit.</returns>
    public string Edit()
    {
        var edit = Pick(_edits);
        edit();
        _sources.RemoveAll(source => source.Inputs.Count == 0);
        return edit.Method.Name;
    }

    public string? FindOwner(Input input) => _sources.Find(source => source.Inputs.Contains(input))?.Name;

    public string Render()
    {
        var sources = _sources.Select(
            source => Input.Render(source.Name, source.Inputs, GetReceiver(source.Entry), source.Variant));
        var processes = _chain.Select((process, index) =>
            $"loki.process \"{process.Name}\" {{\nforward_to = [{GetReceiver(index + 1)}]\n"
            + $"{string.Join('\n', process.Stages)}\n}}\n");
        return string.Concat(sources.Concat(processes));
    }

    private static bool Fits(Source source, Input input) => source.Inputs.TrueForAll(other =>
        other.Component == input.Component && (other.Kind != input.Kind
            || input.Kind is InputKind.SyslogTcp or InputKind.SyslogUdp or InputKind.File));

    private string GetReceiver(int index) =>
        index < _chain.Count ? $"loki.process.{_chain[index].Name}.receiver" : "loki.write.out.receiver";

    private string CreateName() => $"n{_names++}";

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private void AddSource(Input input) =>
        _sources.Add(new Source(CreateName(), [input]) { Entry = _random.Next(_chain.Count + 1) });

    private void Place(Input input)
    {
        if (_sources.Find(source => Fits(source, input)) is { } shared) shared.Inputs.Add(input);
        else AddSource(input);
    }

    private void RenameSource() => Pick(_sources).Name = CreateName();

    private void ChangeArguments() => Pick(_sources).Variant++;

    private void Reroute() => Pick(_sources).Entry = _random.Next(_chain.Count + 1);

    private void SplitSource()
    {
        var candidates = _sources.FindAll(source => source.Inputs.Count > 1);
        if (candidates.Count == 0) return;
        var inputs = Pick(candidates).Inputs;
        var input = Pick(inputs);
        inputs.Remove(input);
        AddSource(input);
    }

    private void MergeSources()
    {
        var pairs = ListPairs((from, to) => from.Inputs.TrueForAll(input => Fits(to, input)));
        if (pairs.Count == 0) return;
        var (from, to) = Pick(pairs);
        to.Inputs.AddRange(from.Inputs);
        _sources.Remove(from);
    }

    private void SwapInputs()
    {
        var pairs = ListPairs((first, second) => first.Inputs[0].Component == second.Inputs[0].Component);
        if (pairs.Count == 0) return;
        var (first, second) = Pick(pairs);
        (first.Name, second.Name) = (second.Name, first.Name);
    }

    private List<(Source, Source)> ListPairs(Func<Source, Source, bool> fit) =>
    [
        .. from first in _sources from second in _sources where first != second && fit(first, second)
           select (first, second),
    ];

    private void RemoveInput()
    {
        if (_sources.Count == 1) return;
        var inputs = Pick(_sources).Inputs;
        _removed.Add(inputs[^1]);
        inputs.RemoveAt(inputs.Count - 1);
    }

    private void RestoreInput()
    {
        foreach (var input in _removed) Place(input);
        _removed.Clear();
    }

    private void Reorder()
    {
        _sources.Reverse();
        _chain.Reverse();
        foreach (var source in _sources) source.Inputs.Reverse();
        Pick(_chain).Stages.Reverse();
    }

    private void RenameProcess() => Pick(_chain).Name = CreateName();

    private void SplitProcess()
    {
        var index = _random.Next(_chain.Count);
        var stages = _chain[index].Stages;
        var kept = _random.Next(stages.Count + 1);
        _chain.Insert(index + 1, new Process(CreateName(), stages[kept..]));
        stages.RemoveRange(kept, stages.Count - kept);
    }

    private void MergeProcesses()
    {
        if (_chain.Count == 1) return;
        var index = _random.Next(_chain.Count - 1);
        _chain[index].Stages.AddRange(_chain[index + 1].Stages);
        _chain.RemoveAt(index + 1);
    }

    private void RemoveProcess()
    {
        if (_chain.Count > 1) _chain.Remove(Pick(_chain));
    }

    private void ReplaceStage()
    {
        var stages = Pick(_chain).Stages;
        if (stages.Count > 0) stages.RemoveAt(_random.Next(stages.Count));
        if (_random.Next(4) > 0) stages.Insert(_random.Next(stages.Count + 1), Pick(Stages));
    }

    private sealed class Source(string name, List<Input> inputs)
    {
        public string Name { get; set; } = name;

        public List<Input> Inputs => inputs;

        /// <summary>Where its lines enter the chain.</summary>
        public int Entry { get; set; }

        public int Variant { get; set; }
    }

    private sealed class Process(string name, List<string> stages)
    {
        public string Name { get; set; } = name;

        public List<string> Stages => stages;
    }
}
