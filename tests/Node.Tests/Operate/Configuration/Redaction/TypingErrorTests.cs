using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Formatting;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Configuration.Redaction;

/// <summary>Types errors into valid files, where § stands for a secret, and searches the text and the findings.
/// </summary>
public sealed class TypingErrorTests
{
    private const string Alloy = """
        loki.process "a" {
          stage.regex {
            expression = `^(?P<level>\w+)`
          }
          forward_to = []
        }
        loki.write "a" {
          external_labels = {site = "one"}
          endpoint {
            url = "http://ann:§@loki:3100/loki/api/v1/push?sig=§"
            headers = {
              "Accept" = "text/plain",
              "X-Id" = "§",
            }
            basic_auth {
              username = "ann"
              password = "§"
            }
          }
        }
        prometheus.scrape "a" {
          targets = [{__address__ = "web:80", __param_sig = "§"}]
          params = {code = ["§"]}
          forward_to = []
          bearer_token = "§"
        }
        prometheus.exporter.blackbox "a" {
          config = "{modules: {a: {prober: http, http: {method: GET, bearer_token: §}}}}"
          target {
            name = "a"
            address = "ann:§@web/up"
            module = "a"
          }
        }
        alerting {
          receiver {
            name = "chat"
            url = "https://chat.example/hooks/§"
          }
        }
        """;

    private const string Yaml = """
        clients:
          - url: http://ann:§@loki:3100/loki/api/v1/push?sig=§
            external_labels:
              site: one
            headers:
              Accept: text/plain
              X-Id: §
            basic_auth:
              username: ann
              password: §
          - url: "http://other/loki/api/v1/push"
            tenant_id: "shop"
            oauth2:
              client_id: ann
              client_secret: "§"
              token_url: http://login/
              endpoint_params: {code: §}
          - url: http://third/loki/api/v1/push
            basic_auth: {username: ann, password: §}
          - url: http://fourth/loki/api/v1/push
            bearer_token: |-
              §
        """;

    private static readonly string[] Secrets = ["canary", "my7Canary", "canary-2.canary", "12canary_x"];

    private static readonly (string Old, string New)[] Errors =
    [
        ("\"", ""), ("\"", "“"), ("\"", "'"), ("\"", "`"), ("\"", "\"\""), ("`", ""), ("://", ":/"), ("://", "//"),
        ("http://", ""), (" = ", ": "), (" = ", " "), (" = ", ""), (" = ", " == "), (" = ", " =\n"), (": ", " = "),
        (": ", "="), (": ", ":"), (": ", " "), (": ", "; "), (": ", ":: "), (": ", ":\n"), (" ", "\u00A0"), ("  ", ""),
        ("  ", " "), ("  ", "    "), ("  ", "\t"), ("{", ""), ("}", ""), ("[", ""), ("]", ""), (",", ""), ("- ", ""),
        (" {", " = {"), ("\n", " "), ("\n", ",\n"), ("\n", ";\n"), ("ss", "s"), ("er", "re"), ("url", "URL"), ("@", ""),
        ("?", "&"), ("§", "§,§"), ("§", "§ §"), ("§", "§\"§"), ("§", "§#§"), ("§", "123/§"), ("§", "*§"), ("§", "&§"),
        ("§", "!§"), ("§", "#§"), ("§", "@§"), ("§", "\\§"), ("§", "{§}"), ("§", "§\n§"),
    ];

    private readonly ConfigurationReader _reader = new(Stability.Experimental, new ConfigurationFormat());

    [Theory]
    [InlineData("a.alloy")]
    [InlineData("a.yaml")]
    [Trait("Kind", "Slow")]
    public void No_typing_error_exposes_a_secret(string name)
    {
        var lines = GetLines(name);
        var edits = (from line in Enumerable.Range(0, lines.Length)
                     from error in Errors
                     from typed in Apply(lines[line], error.Old, error.New).Distinct()
                     select string.Concat(lines[..line]) + typed + string.Concat(lines[(line + 1)..])).ToList();
        Assert.Empty(_reader.ReadFiles([new SourceFile(name, string.Concat(lines).Replace('§', 'x'))]).Errors);

        Fuzz.Run(1, random => ExpectNoCanary(name, edits.SelectMany(text =>
            random.GetItems(Secrets, Fuzz.Seeds(1, 20)).Distinct().Select(secret => text.Replace("§", secret)))));
    }

    [Theory]
    [InlineData("a.alloy", "// ")]
    [InlineData("a.yaml", "#")]
    [InlineData("a.yaml", "# ")]
    public void A_secret_that_is_commented_out_stays_hidden(string name, string sign)
    {
        var lines = GetLines(name);
        var texts = lines.Where(line => line.Contains('§') && line.Trim() != "§")
            .Select(line => string.Concat(lines).Replace(line, sign + line)).Append(sign + string.Join(sign, lines));

        ExpectNoCanary(name, texts.Select(text => text.Replace("§", "canary")));
    }

    [Theory]
    [InlineData("a.alloy")]
    [InlineData("a.yaml")]
    public void Any_text_keeps_its_lines(string name) => Fuzz.Run(Fuzz.Seeds(500, 10_000), random =>
    {
        var text = Fuzz.Damage(random, string.Concat(GetLines(name)), [.. Errors.Select(error => error.New), "\r"]);

        Assert.Equal(text.AsSpan().Count('\n'), RedactedText.Of(new SourceFile(name, text)).AsSpan().Count('\n'));
    });

    [Fact]
    public void An_error_beside_a_secret_keeps_its_place_and_its_suggestion()
    {
        var text = Alloy.Replace("password =", "pasword =").Replace("§", "password");

        var error = Assert.Single(_reader.ReadFiles([new SourceFile("a.alloy", text)]).Errors);

        Assert.StartsWith("a.alloy:17:7:", error);
        Assert.Contains("pasword = \"********\"", error);
        Assert.EndsWith("\"password\"?", error);
    }

    [Theory]
    [InlineData("X-Id: §", "X-Id:§\n      X-Other: a", "in line 7")]
    [InlineData("- url: http://ann", "– url: http://ann", "typographic dash")]
    [InlineData("\"§\"", "“§”", "typographic quotes")]
    [InlineData("basic_auth", "\u200Bbasic_auth", "\"basic_auth\"?")]
    [InlineData("ann:§", "ann:§/§", "%2F")]
    public void A_mistake_that_the_mask_could_cover_is_named(string old, string typed, string named)
    {
        var read = _reader.ReadFiles([new SourceFile("a.yaml", Yaml.Replace(old, typed).Replace("§", "canary"))]);

        Assert.Contains(named, string.Concat(read.Findings));
    }

    private static string[] GetLines(string name) =>
        [.. (name == "a.yaml" ? Yaml : Alloy).Split('\n').Select(line => line + "\n")];

    /// <summary>The error at its first place in the line, at its last, and at all of them.</summary>
    private static string[] Apply(string line, string old, string typed)
    {
        var first = line.IndexOf(old, StringComparison.Ordinal);
        var last = line.LastIndexOf(old, StringComparison.Ordinal);
        return first < 0 ? [] : [ApplyAt(first), ApplyAt(last), line.Replace(old, typed)];

        string ApplyAt(int at) => line[..at] + typed + line[(at + old.Length)..];
    }

    private void ExpectNoCanary(string name, IEnumerable<string> texts)
    {
        var leaks = new List<string>();
        var clean = Secrets.SelectMany(secret => GetLines(name).Select(line => line[..^1].Replace("§", secret)));
        foreach (var text in texts)
        {
            var file = new SourceFile(name, text);
            var read = _reader.ReadFiles([file]);
            string[] output = [.. RedactedText.Of(file).Split('\n'), .. read.Errors, .. read.Warnings, read.Masked];
            var leak = Array.Find(output, line => line.Contains("anary", StringComparison.Ordinal));
            if (leak is not null) leaks.Add($"{string.Join('⏎', text.Split('\n').Except(clean))} shows: {leak}");
        }

        Assert.True(leaks.Count == 0, string.Join('\n', leaks));
    }
}
