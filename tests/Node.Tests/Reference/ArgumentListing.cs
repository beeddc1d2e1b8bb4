using System.Text.RegularExpressions;

namespace Weir.Node.Tests.Reference;

/// <summary>
/// Which test classes set which argument. A class sets one when a string of it, or of a rig that it uses, has
/// <c>name = value</c> with another value than the default, inside the blocks of that argument. Where the string is
/// only a piece of a configuration, the class or its rigs must name the component and the blocks around the piece.
/// </summary>
/// <remarks>The source shows that an argument is set. That the test fails without it is for its author to
/// see.</remarks>
internal sealed partial class ArgumentListing
{
    private static readonly ILookup<string, KnownArgument> ByName =
        KnownArgument.FindAll().ToLookup(one => one.Slot.Name);

    private readonly Dictionary<(Type, string), SortedSet<string>> _classes = [];
    private readonly Dictionary<string, (HashSet<string> Names, Setting[] Settings)> _read = [];

    public ArgumentListing(IEnumerable<TestFile> files)
    {
        foreach (var file in files) Add(file);
    }

    /// <summary>Each argument once, sorted by its component, with the classes that set it.</summary>
    public IEnumerable<(string Line, (Type Record, string Name) Key, IReadOnlyCollection<string> Classes)> Rows =>
        ByName.SelectMany(places => places).GroupBy(place => place.Key)
            .Select(places => (Line: LineOf([.. places]), places.Key,
                (IReadOnlyCollection<string>)(_classes.GetValueOrDefault(places.Key) ?? [])))
            .OrderBy(row => row.Line, StringComparer.Ordinal);

    /// <summary>As in <c>loki.write: endpoint > url</c>; <c>shared TlsOptions: ca_file</c> where components share it.
    /// </summary>
    private static string LineOf(KnownArgument[] places) => places.All(place => place.Page == places[0].Page)
        ? $"{places[0].Page}: {string.Join(" > ", places[0].Blocks.Append(places[0].Slot.Name))}"
        : $"shared {places[0].Key.Record.Name}: {places[0].Slot.Name}";

    private void Add(TestFile file)
    {
        var inFile = file.Members.SelectMany(member => Read(member).Names).ToHashSet();
        var inAll = inFile.Concat(file.Rigs.SelectMany(rig => Read(rig).Names)).ToHashSet();
        foreach (var source in file.Members.Concat(file.Rigs))
        {
            // Rigs and tests with real processes set durations to be quick, not to see what they do.
            var tunes = file.Name.StartsWith("Cluster.", StringComparison.Ordinal) || !file.Members.Contains(source);
            foreach (var setting in Read(source).Settings.Where(one => !tunes || !Duration().IsMatch(one.Value)))
            {
                var places = ByName[setting.Name].Where(place => Fits(setting, place, inAll)).ToList();
                // A piece that fits several components belongs to those that are named nearest to it.
                var nearest = new[] { Read(source).Names, inFile, inAll }
                    .Select(names => places.FindAll(place => IsNamed(place, names)))
                    .FirstOrDefault(named => named.Count > 0, []);
                // One that fits a component and a block of it is the component's, unless that block is named near it.
                var depthMin = nearest.Select(place => place.Path.Count).DefaultIfEmpty().Min();
                foreach (var place in nearest.Where(place => place.Default != setting.Value || place.Default == ""))
                {
                    if (place.Path.Count > depthMin && !place.Blocks.All(Read(source).Names.Contains)) continue;
                    _classes.TryAdd(place.Key, new SortedSet<string>(StringComparer.Ordinal));
                    _classes[place.Key].Add(file.Name);
                }
            }
        }
    }

    private static bool Fits(Setting setting, KnownArgument place, HashSet<string> names) =>
        place.Path.TakeLast(setting.Blocks.Count).SequenceEqual(setting.Blocks)
        && place.Blocks.SkipLast(setting.Blocks.Count).All(names.Contains);

    private static bool IsNamed(KnownArgument place, HashSet<string> names) =>
        names.Contains(place.Page) || names.Contains(ComponentPages.RecordOf(place.Page).Name);

    private (HashSet<string> Names, Setting[] Settings) Read(string source)
    {
        if (_read.TryGetValue(source, out var known)) return known;
        var blocks = Setting.StringsIn(source).SelectMany(text => BlockName().Matches(text));
        var names = blocks.Concat(RecordName().Matches(source)).Select(match => match.Value)
            .Concat(DottedName().Matches(source).SelectMany(match => BeginningsOf(match.Value)));
        return _read[source] = ([.. names], [.. Setting.FindIn(source)]);
    }

    /// <summary>An id such as <c>loki.write.default</c> names its component too.</summary>
    private static IEnumerable<string> BeginningsOf(string name)
    {
        var parts = name.Split('.');
        return Enumerable.Range(2, parts.Length - 1).Select(count => string.Join('.', parts[..count]));
    }

    [GeneratedRegex("""^\w+$|\b\w+(?=( +"[^"\n]*")? *\{)""")]
    private static partial Regex BlockName();

    [GeneratedRegex(@"\b[a-z]\w*(\.[a-z]\w*)+")]
    private static partial Regex DottedName();

    [GeneratedRegex(@"\b[A-Z]\w+Options\b")]
    private static partial Regex RecordName();

    [GeneratedRegex("""^"\d+(ms|s|m|h)"$""")]
    private static partial Regex Duration();
}
