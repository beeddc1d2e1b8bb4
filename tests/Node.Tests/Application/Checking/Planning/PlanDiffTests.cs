using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Formatting;

namespace Weir.Node.Tests.Application.Checking.Planning;

public sealed class PlanDiffTests
{
    [Fact]
    public void Distant_changes_get_their_own_hunks()
    {
        var diff = ConfigurationDiff.Create([Lines("abcdefghijkl")], [Lines("Abcdefghijklm"), new("new", "#x")]);

        Assert.Equal(
            "--- f|+++ f|@@ -1,4 +1,4 @@|-a|+A| b| c| d|@@ -10,3 +10,4 @@| j| k| l|+m|"
            + "--- /dev/null|+++ new|@@ -0,0 +1,1 @@|+x|", diff.Replace('\n', '|').Replace("#", ""));
    }

    [Fact]
    public void The_diff_of_any_two_short_files_contains_both()
    {
        string[] letters = ["", "a", "b"];
        var texts = (from a in letters from b in letters from c in letters select a + b + c).Distinct().ToList();

        foreach (var (before, after) in texts.SelectMany(_ => texts, (first, second) => (first, second)))
        {
            var lines = ConfigurationDiff.Create([Lines(before)], [Lines(after)]).Split('\n');

            Assert.Equal(before == after ? ("", "") : (before, after), (Without('+'), Without('-')));

            string Without(char sign) =>
                string.Concat(lines.Where(line => line.Length == 3 && line[0] != sign).Select(line => line[2]));
        }
    }

    [Fact]
    public void A_literal_secret_is_masked_and_raises_a_warning()
    {
        var diff = ConfigurationDiff.Create([WithToken("\"hunter1\"")], [WithToken("\"hunter2\"")]);
        var warning = Assert.Single(LiteralSecrets.Warn(WithToken("\"hunter2\"")));

        Assert.Contains("-bearer_token = \"***\"\n+bearer_token = \"***\"\n", diff);
        Assert.Contains(ConfigurationDiff.HiddenChange, diff);
        Assert.StartsWith("f.alloy:4:", warning);
        Assert.DoesNotContain("hunter", diff + warning);
        Assert.Empty(LiteralSecrets.Warn(WithToken("sys.env(\"TOKEN\")")));

        static SourceFile WithToken(string value) => new(
            "f.alloy", $"loki.write \"w\" {{\nendpoint {{\nurl = \"http://127.0.0.1\"\nbearer_token = {value}\n}}\n}}");
    }

    private static SourceFile Lines(string letters) => new("f", string.Concat(letters.Select(name => $"#{name}\n")));
}
