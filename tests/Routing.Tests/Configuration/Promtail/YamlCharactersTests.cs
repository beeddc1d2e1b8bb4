using Weir.Routing.Configuration.Library;
using Weir.Routing.Pipeline.Discovery;
using Weir.Support;

namespace Weir.Routing.Tests.Configuration.Promtail;

public sealed class YamlCharactersTests
{
    private const string Valid = """
        clients:
          - url: http://loki/loki/api/v1/push
            tenant_id: "shop"
        scrape_configs:
          - job_name: app
            static_configs:
              - targets: [localhost, other]
                labels:
                  __path__: /var/log/app.log
                  job: app
        """;

    [Theory]
    [InlineData("    tenant_id", "\ttenant_id", 3, "a tab")]
    [InlineData("    static_configs", "  \tstatic_configs", 6, "a tab")]
    [InlineData("          job", "\n# comment\n\t\tjob", 12, "a tab")]
    [InlineData("\"shop\"", "\"shop\"\u200B", 3, "U+200B")]
    [InlineData("tenant_id", "tenant\u200B_id", 3, "U+200B")]
    [InlineData("scrape_configs", "\uFEFFscrape_configs", 4, "U+FEFF")]
    [InlineData("scrape_configs", "\u001Bscrape_configs", 4, "U+001B")]
    public void The_character_that_breaks_a_file_is_an_error_with_its_line(
        string old, string pasted, int line, string name)
    {
        var problems = Converting.Problems(Valid.Replace(old, pasted, StringComparison.Ordinal));

        var cause = Assert.Single(problems, problem => problem.Contains(name, StringComparison.Ordinal));
        Assert.Matches($@"^{line}:\d+: error: ", cause);
    }

    [Theory]
    [InlineData("app.log", "app.log\u200B")]
    [InlineData("app.log", "app.log\u00A0")]
    public void A_file_that_loads_with_such_a_character_has_a_warning(string old, string pasted) => Assert.Matches(
        @"^9:\d+: warning: .*U\+",
        Assert.Single(Converting.Problems(Valid.Replace(old, pasted, StringComparison.Ordinal))));

    [Theory]
    [InlineData("a: 'x\u00A0'")]
    [InlineData("a: b # \u00A0\u200B\t")]
    [InlineData("a:\tb")]
    [InlineData("a: |\n  \u00A0x:\u00A0y\n  \tz")]
    [InlineData("a: Erreur\u00A0: 5\u202F000 lignes")]
    [InlineData("a: \"x\u00A0y\" z")]
    [InlineData("a: b # \uFFFD")]
    public void Text_and_other_mistakes_are_not_blamed_on_them(string yaml) =>
        Assert.Null(YamlCharacters.Describe(yaml));

    [Theory]
    [InlineData("- targets: [a]\n\tlabels: {}", "line 2: a tab")]
    [InlineData("- targets: [a]\n  \u200Blabels: {}", "line 2: there is an invisible character (U+200B)")]
    public void A_file_of_targets_names_them_too(string yaml, string expected)
    {
        TargetGroups.TryRead(yaml, isYaml: true, ("a", "b"), out _, out var problem, out var warning);

        Assert.Contains(expected, problem + warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("    tenant_id", "\u00A0\u00A0\u00A0\u00A0tenant_id")]
    [InlineData("    static_configs", "\u00A0 \u00A0 static_configs")]
    [InlineData("  - url", "  -\u00A0url")]
    [InlineData("job_name: app", "job_name:\u00A0app")]
    [InlineData("labels:", "labels:\u3000")]
    [InlineData("other]", "other]\u00A0")]
    [InlineData("scrape_configs", "\u00A0\nscrape_configs")]
    [InlineData("app.log", "app.log\u00A0# the log")]
    [InlineData(" ", "\u00A0")]
    [InlineData(Valid, $"```yaml\n{Valid}\n```\n")]
    [InlineData(Valid, $"\r\n~~~\r\n{Valid}\r\n~~~")]
    public void Text_from_a_page_is_read_like_the_clean_file(string old, string pasted)
    {
        var (result, found) = Converting.File(Valid.Replace(old, pasted, StringComparison.Ordinal));

        Assert.Empty(found.Items);
        Assert.Equal(Converting.File(Valid).Result!.AlloyText, result!.AlloyText);
    }

    [Theory]
    [InlineData("a: ['\u00A0x,\u00A0y', b\u00A0c]")]
    [InlineData("a: |\n  x:\u00A0y\n  \u00A0z\n  ```")]
    [InlineData("a: Erreur\u00A0:\u00A05 lignes")]
    [InlineData("a: first\n  then:\u00A0second")]
    public void Strings_keep_their_no_break_spaces_and_fences(string yaml) =>
        Assert.Equal(yaml, PastedYaml.Clean(yaml));

    [Fact]
    public void Only_such_a_character_is_ever_blamed() => Fuzz.Run(1000, random =>
    {
        var text = Fuzz.Damage(random, Valid, ["\t", "\u00A0", "\u200B", "\u2028", "\0", "\r", "\n", ":", "\"", "["]);

        if (YamlCharacters.Find(text) is { } stray) Assert.DoesNotMatch("[ -~\r\n]", $"{text[stray.Offset]}");
    });
}
