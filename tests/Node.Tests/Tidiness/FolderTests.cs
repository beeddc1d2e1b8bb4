using System.Reflection;
using System.Text.RegularExpressions;
using Weir.Node.Application.Hosting;
using Weir.Node.Application.Wiring;
using Weir.Node.Fleet.RabbitMq;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Redaction;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.RabbitMq;
using Weir.Support;

namespace Weir.Node.Tests.Tidiness;

/// <summary>Folders use each other in one direction, at every level: whoever reads one knows what it can depend
/// on.</summary>
public sealed partial class FolderTests
{
    /// <summary>Stands for the files that lie in a folder itself, beside its subfolders.</summary>
    private const string OwnFiles = ".";

    private static readonly string Source = Path.Combine(Repository.Root, "src");

    private static readonly Assembly[] Modules =
        [typeof(LogBatch).Assembly, typeof(NodeEvents).Assembly, typeof(NodeProcess).Assembly];

    private static readonly List<TypeReference> References =
        [.. Modules.SelectMany(module => TypeReferences.Read(module.Location))];

    /// <summary>The only exception: a public diagnostic hides secrets by itself, which takes the parsers.</summary>
    private static readonly TypeReference Redaction = new(typeof(RedactedSource).FullName!, typeof(Redactor).FullName!);

    [Fact]
    public void A_namespace_is_the_path_of_its_folder()
    {
        var others =
            from file in Directory.EnumerateFiles(Source, "*.cs", SearchOption.AllDirectories)
            let folder = Path.GetRelativePath(Source, Path.GetDirectoryName(file)!).Replace('/', '.')
            let name = NamespaceLine().Match(File.ReadAllText(file)).Groups[1].Value
            where !folder.Split('.').Any(part => part is "obj" or "bin")
            where name.Length > 0 && name != $"Weir.{folder}"
            select $"{file}: {name}";

        Assert.Empty(others);
    }

    [Fact]
    public void Folders_use_each_other_in_one_direction()
    {
        var cycles = FindCycles(References.FindAll(reference => reference != Redaction));

        Assert.Contains(Redaction, References);
        Assert.Empty(cycles);
    }

    [Fact]
    public void Only_the_wiring_refers_to_the_folders_of_RabbitMQ()
    {
        var seam = typeof(BrokerWiring).FullName!;

        var fromOutside = References.FindAll(reference => IsOfRabbitMq(reference.To) && !IsOfRabbitMq(reference.From));

        Assert.Contains(new TypeReference(seam, typeof(BrokerFleet).FullName!), fromOutside);
        Assert.Contains(new TypeReference(seam, typeof(ShardMetrics).FullName!), fromOutside); // in another module
        Assert.DoesNotContain(fromOutside, reference => reference.From != seam && !IsGenerated(reference.From));

        static bool IsOfRabbitMq(string type) => FoldersOf(type).Contains("RabbitMq") && !IsGenerated(type);
        static bool IsGenerated(string type) => FoldersOf(type) is not ["Weir", ..];
    }

    [Fact]
    public void A_reference_back_is_found_with_its_types()
    {
        TypeReference[] references =
        [
            new("Weir.Routing.Delivery.Lanes.Lane", "Weir.Routing.Foundation.Signal"),
            new("Weir.Routing.Foundation.Signal", "Weir.Routing.Delivery.Lane"),
        ];

        Assert.Equal(
            ["Weir.Routing: Delivery → Foundation (Lane uses Signal), Foundation → Delivery (Signal uses Lane)"],
            FindCycles(references));
    }

    private static List<string> FindCycles(IReadOnlyCollection<TypeReference> references)
    {
        // By level: the folder that both types share, then the next part of the path of each.
        var levels = new SortedDictionary<string, Dictionary<(string From, string To), TypeReference>>(
            StringComparer.Ordinal);
        foreach (var reference in references)
        {
            var (from, to) = (FoldersOf(reference.From), FoldersOf(reference.To));
            var shared = from.Zip(to).TakeWhile(pair => pair.First == pair.Second).Count();
            if (shared == 0 || (shared == from.Length && shared == to.Length)) continue; // generated, or one folder
            var level = string.Join('.', from[..shared]);
            if (!levels.TryGetValue(level, out var arrows)) levels[level] = arrows = [];
            arrows.TryAdd((from.ElementAtOrDefault(shared) ?? OwnFiles, to.ElementAtOrDefault(shared) ?? OwnFiles),
                reference);
        }

        return [.. levels.Select(level => Describe(level.Key, ArrowsInCycles(level.Value))).OfType<string>()];
    }

    private static string? Describe(string level, List<KeyValuePair<(string From, string To), TypeReference>> arrows) =>
        arrows.Count == 0 ? null
        : $"{level}: " + string.Join(", ", arrows.Select(arrow =>
            $"{arrow.Key.From} → {arrow.Key.To} ({NameOf(arrow.Value.From)} uses {NameOf(arrow.Value.To)})"));

    /// <summary>What is left when folders that nothing uses, and folders that use nothing, are taken away again and
    /// again.</summary>
    private static List<KeyValuePair<(string From, string To), TypeReference>> ArrowsInCycles(
        Dictionary<(string From, string To), TypeReference> arrows)
    {
        var left = arrows.OrderBy(arrow => arrow.Key.From, StringComparer.Ordinal).ToList();
        for (var before = -1; before != left.Count;)
        {
            before = left.Count;
            left.RemoveAll(arrow =>
                left.TrueForAll(other => other.Key.To != arrow.Key.From)
                || left.TrueForAll(other => other.Key.From != arrow.Key.To));
        }

        return left;
    }

    private static string[] FoldersOf(string type) => type.Split('.')[..^1];

    private static string NameOf(string type) => type.Split('.')[^1];

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex NamespaceLine();
}
