using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.Node.Tests.Tidiness;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Loading;
using Weir.Support;

namespace Weir.Node.Tests.Reference;

/// <summary>The reference says what the code says. <c>docs/reference/generate.sh</c> writes it anew.</summary>
public sealed partial class ReferenceTests
{
    /// <summary>Text above it is written by hand, except the title and the first sentence.</summary>
    private const string Mark = "<!-- docs/reference/generate.sh writes what follows. -->";

    /// <summary>What examples send to. It is added where an example does not have it.</summary>
    private static readonly string[] Destinations =
    [
        """
        loki.write "default" {
          endpoint { url = "http://loki:3100/loki/api/v1/push" }
        }

        """,
        """
        prometheus.remote_write "default" {
          endpoint { url = "http://mimir:9009/api/v1/push" }
        }

        """,
        """
        otelcol.exporter.otlp "tempo" {
          client { endpoint = "tempo:4317" }
        }

        """,
    ];

    private static readonly string Folder = Path.Combine(Repository.Root, "docs", "reference");
    private static readonly bool IsWriting = Environment.GetEnvironmentVariable("WEIR_WRITE_REFERENCE") == "1";
    private static readonly ComponentPages Pages = new();

    public static TheoryData<string> Names => [.. ComponentPages.Names];

    [Fact]
    [Trait("Kind", "Wording")]
    public void The_page_of_problems_matches_the_catalogue() => AssertWritten("problems.md", ProblemPage.Render());

    [Fact]
    public void The_page_of_variables_matches_their_list()
    {
        var written = File.ReadAllText(Path.Combine(Folder, "environment.md")).Split(Mark)[0];

        AssertWritten("environment.md", $"{written}{Mark}\n{VariablePage.Render()}");
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void A_page_has_what_option_records_and_their_comments_say(string name)
    {
        var written = WrittenPartOf(name);
        var page = $"# {name}\n\n{Pages.PurposeOf(name)}\n\n{written}\n\n{Mark}\n\n{Pages.Describe(name)}";

        AssertWritten($"components/{name}.md", page.TrimEnd() + "\n");
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void A_page_begins_with_an_example_of_its_subject(string name) =>
        Assert.Contains(name, Example().Match(WrittenPartOf(name)).Groups["code"].Value, StringComparison.Ordinal);

    [Fact]
    public void A_page_describes_its_own_subject_and_not_a_type_of_the_same_name() => Assert.All(
        ComponentPages.Names, name => Assert.StartsWith($"`{name}", Pages.PurposeOf(name), StringComparison.Ordinal));

    [Fact]
    public void Every_configuration_in_the_documents_is_valid()
    {
        var examples = (
            from document in DocumentTests.Documents()
            from example in Example().Matches(File.ReadAllText(document))
            select (Page: Path.GetRelativePath(Repository.Root, document), Code: example.Groups["code"].Value))
            .ToList();

        Assert.NotEmpty(examples);
        Assert.All(examples, example => AssertValid(example.Page, example.Code));
    }

    [Fact]
    public void The_index_has_every_page_with_its_purpose()
    {
        var text = new StringBuilder("# Components, blocks and stages\n\n"
            + "Each page has an example, the differences from Alloy where any are known, and the arguments. "
            + "`a > b` is `b` within the block `a`.\nThe type `blocks` means a repeatable block. "
            + "The arguments of a block that has no effect are not listed.\n"
            + $"TLS, authentication, proxies and other [shared blocks]({Sections.SharedPage}.md) have one page.\n");
        foreach (var kind in ComponentPages.Names.GroupBy(KindOf).OrderBy(kind => kind.Key, StringComparer.Ordinal))
        {
            text.Append($"\n## {kind.Key}\n\n| | |\n|---|---|\n");
            foreach (var name in kind)
                text.Append($"| [`{name}`]({name}.md) | {WithoutSubject(Pages.PurposeOf(name))} |\n");
        }

        AssertWritten("components/README.md", text.ToString());
    }

    [Fact]
    public void Blocks_of_several_components_stand_on_one_page() =>
        AssertWritten($"components/{Sections.SharedPage}.md", Pages.DescribeShared());

    [Theory]
    [InlineData("| `key` | string | required |  |")]
    [InlineData("| [`tls`](#tls) | block |  |  |")]
    [InlineData("- `handler`, otelcol.Handler.")]
    [InlineData("- `--flag`: ")]
    public void A_row_without_a_description_stops_the_generator(string row) => Assert.Contains(
        "no description", Record.Exception(() => AssertWritten("none/page.md", $"# Page\n\n{row}\n")).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Every_block_links_to_one_heading()
    {
        var pages = ComponentPages.Names.ToDictionary(name => name, name => $"# {name}\n{Pages.Describe(name)}");
        pages.Add(Sections.SharedPage, Pages.DescribeShared());

        var broken =
            from page in pages
            from link in LinkToSection().Matches(page.Value)
            let target = link.Groups["page"].Success ? link.Groups["page"].Value : page.Key
            where pages.ContainsKey(target) && pages[target].Split('\n').Count(line => line.StartsWith('#')
                && Section.AnchorOf(line.TrimStart('#', ' ')) == link.Groups["anchor"].Value) != 1
            select $"{page.Key}: {link.Value}";

        Assert.Empty(broken);
    }

    [Fact]
    public void The_command_line_is_described_as_it_is()
    {
        var written = File.ReadAllText(Path.Combine(Folder, "command-line.md")).Split(Mark)[0];

        AssertWritten("command-line.md", $"{written}{Mark}\n\n{CommandPage.Write()}");
    }

    [Fact]
    public void The_OpenAPI_description_matches_the_routes_and_their_types() =>
        AssertWritten("openapi.json", new OpenApiDocument().Render());

    [Fact]
    public void Operations_have_unique_ids_and_only_released_fields_are_not_snake_case()
    {
        var schemas = JsonNode.Parse(new OpenApiDocument().Render())!["components"]!["schemas"]!.AsObject();
        var others = schemas.SelectMany(schema => schema.Value!["properties"]!.AsObject(), (_, field) => field.Key)
            .Where(name => name.Any(char.IsUpper)).Distinct().Order(StringComparer.Ordinal);

        Assert.Distinct(OpenApiDocument.ListRoutes().Select(route => route.Operation!.Id));
        Assert.Equal(
            "deadLetters deliveredBytes deliveredLines handedOver isSettling lossReasons moreNodes oldestSeconds "
            + "readBytes readLines remedySteps",
            string.Join(' ', others));
    }

    private static void AssertValid(string page, string example)
    {
        if (example.TrimStart().StartsWith("stage.", StringComparison.Ordinal))
            example = $"loki.process \"example\" {{\n  forward_to = [loki.write.default.receiver]\n{example}}}\n";
        var missing = Destinations.Where(one =>
            !example.Contains(one[..one.IndexOf('{', StringComparison.Ordinal)], StringComparison.Ordinal));
        var library = StandardLibrary.For(new HostFacts
        {
            Environment = _ => null, IsChecking = true, Hostname = "host", Os = "linux", Arch = "amd64", Version = "0",
        });
        var loader = new ConfigurationLoader(ComponentPages.Catalog, library, Stability.Experimental);
        var mistakes = new DiagnosticBag();

        loader.Load([new SourceFile($"example in {page}", example + string.Concat(missing))], mistakes);

        var report = string.Join('\n', mistakes.Items.Select(DiagnosticRenderer.Render));
        Assert.True(report.Length == 0, report);
    }

    /// <summary>Only the first sentence. The row has the name already.</summary>
    private static string WithoutSubject(string purpose)
    {
        var predicate = purpose[(purpose.IndexOf("` ", StringComparison.Ordinal) + 2)..];
        return $"{char.ToUpperInvariant(predicate[0])}{predicate[1..].Split(". ")[0].TrimEnd('.')}.";
    }

    private static string KindOf(string name) => name.Split('.') switch
    {
        ["stage", ..] => "Stages",
        ["loki", "source", ..] or ["local", ..] or ["remote", ..] => "Log sources and external values",
        ["loki", ..] => "Log processing and destinations",
        ["prometheus", ..] => "Metrics",
        ["discovery", ..] => "Discovery",
        ["otelcol", ..] => "OpenTelemetry",
        _ => "Node settings and modules",
    };

    private static string WrittenPartOf(string name)
    {
        var file = Path.Combine(Folder, "components", $"{name}.md");
        if (!File.Exists(file)) return "";
        var paragraphs = File.ReadAllText(file).Split(Mark)[0].Trim().Split("\n\n");
        return string.Join("\n\n", paragraphs.Skip(2));
    }

    private static void AssertWritten(string page, string expected)
    {
        if (EmptyRow().Match(expected.Split(Mark)[^1]) is { Success: true } empty)
            Assert.Fail($"{page}: this row has no description, so add one in the source: {empty.Value}");
        var file = Path.Combine(Folder, page);
        if (IsWriting) File.WriteAllText(file, expected);
        Assert.True(File.Exists(file) && File.ReadAllText(file) == expected,
            $"docs/reference/{page} is out of date: run docs/reference/generate.sh");
    }

    [GeneratedRegex(@"^(\| \[?`.*\| +\||- `.*`: ?|- `\w+`, \S+)$", RegexOptions.Multiline)]
    private static partial Regex EmptyRow();

    [GeneratedRegex(@"```alloy\n(?<code>.*?)```", RegexOptions.Singleline)]
    private static partial Regex Example();

    [GeneratedRegex(@"\]\((?:(?<page>[\w.-]+)\.md)?#(?<anchor>[^)]+)\)")]
    private static partial Regex LinkToSection();
}
