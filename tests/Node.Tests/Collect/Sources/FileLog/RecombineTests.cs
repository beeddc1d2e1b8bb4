using static Weir.Node.Tests.Collect.Sources.FileLog.FileLogRig;

namespace Weir.Node.Tests.Collect.Sources.FileLog;

/// <summary>The operator <c>recombine</c> of <c>otelcol.receiver.filelog</c>.</summary>
[Trait("Kind", "Slow")]
public sealed class RecombineTests
{
    private const string First = "is_first_entry = `body matches '^[A-Z]'`";
    private const string Recombine = "{ type = 'recombine', combine_field = 'body', ";
    private const string OfContainer = Plain + "operators = [{ type = 'container' }, " + Recombine + First + " }]";

    [Theory]
    [InlineData(First, "a b A c d B Z", "a+b|A+c+d|B")]
    [InlineData(@"is_first_entry = `body not matches '^\\d'`", "A 1 2 B Z", "A+1+2|B")]
    [InlineData("is_last_entry = `body endsWith '.'`, combine_with = ''", "a b. c. d e.", "ab.|c.|de.")]
    [InlineData("is_first_entry = `!(body startsWith 'x' || body contains 'y') and body != 'z'`", "a x1 1y z b Z",
        "a+x1+1y+z|b")]
    [InlineData(First + ", max_batch_size = 2", "A b c d e Z", "A+b|c+d|e")]
    [InlineData(First + ", max_unmatched_batch_size = 1", "a b A c Z", "a|b|A+c")]
    [InlineData(First + ", max_log_size = 3", "A b c d Z", "A+b+c|d")]
    public async Task Lines_are_joined_as_the_operator_says(string keys, string lines, string expected)
    {
        await using var rig = new FileLogRig(new StoppedWatch());
        rig.Write("a.log", lines.Replace(' ', '\n') + "\n");

        await rig.StartAsync($"{Plain}operators = [{Recombine}{keys} }}]");

        await rig.UntilAsync(expected.Split('|').Length);
        Assert.Equal(expected, Show(rig));
    }

    [Fact]
    public async Task Operators_run_before_between_and_after_two_recombines()
    {
        await using var rig = new FileLogRig(new StoppedWatch());
        rig.Write("a.log", "P:A\nF:a\nP:b\nF:c\nunparsed\nF:B\nF:Z\n");

        await rig.StartAsync(Plain + """
            operators = [
              { type = 'regex_parser', regex = '^(?P<tag>.):(?P<log>.*)' },
              { type = 'recombine', combine_field = 'attributes.log', combine_with = '', overwrite_with = 'newest',
                is_last_entry = `attributes.tag == 'F'` },
              { type = 'move', from = 'attributes.log', to = 'body' },
              { type = 'recombine', combine_field = 'body', is_first_entry = `body matches '^[A-Z]'` },
              { type = 'add', field = 'attributes.k', value = 'v' },
            ]
            """);

        await rig.UntilAsync(2);
        Assert.Equal(["k=v tag=F <Aa\nbc\nunparsed>", "k=v tag=F <B>"], rig.Described);
    }

    [Fact]
    public async Task A_kill_within_a_record_of_a_container_loses_and_duplicates_nothing()
    {
        await using var rig = new FileLogRig(new StoppedWatch());
        rig.Write(PodFile, Lines("stdout F A", "stdout F a", "stdout P B", "stdout F 1", "stdout F b", "stdout P c"));
        await rig.StartAsync(OfContainer);
        await rig.UntilDurableAsync(PodFile, Lines("stdout F A", "stdout F a").Length);
        Assert.Equal("A+a", Show(rig));

        await rig.KillAsync();
        await rig.StartAsync(OfContainer);
        await rig.UntilReadAsync(new FileInfo(rig.PathOf(PodFile)).Length);
        rig.Write(PodFile, Lines("stdout F 2", "stdout F Z"));

        await rig.UntilAsync(1);
        Assert.Equal("B1+b+c2", Show(rig));
    }

    [Fact]
    public async Task A_record_that_starts_between_the_parts_of_a_line_is_not_split()
    {
        await using var rig = new FileLogRig(new StoppedWatch());
        rig.Write(PodFile, Lines("stdout F A", "stdout P a", "stderr F B", "stdout F 1", "stderr F b"));
        await rig.StartAsync(OfContainer);
        await rig.UntilReadAsync(new FileInfo(rig.PathOf(PodFile)).Length);

        rig.Write(PodFile, Lines("stdout F Z"));

        await rig.UntilAsync(2);
        Assert.Equal("A+a1|B+b", Show(rig));
    }

    [Fact]
    public async Task Records_of_different_sources_are_not_mixed()
    {
        await using var rig = new FileLogRig(new StoppedWatch());
        rig.Write(PodFile, Lines("stdout F A", "stdout F a", "stderr F b", "stdout F Z"));

        await rig.StartAsync(OfContainer.Replace(First, First + ", source_identifier = `attributes['log.iostream']`"));

        await rig.UntilAsync(2);
        Assert.Equal("A+a|b", Show(rig));
    }

    [Fact]
    public async Task The_last_record_is_sent_after_the_flush_period()
    {
        await using var rig = new FileLogRig();
        rig.Write("a.log", "A\na\n");

        await rig.StartAsync($"{Plain}operators = [{Recombine}{First}, force_flush_period = '10ms' }}]");

        await rig.UntilDurableAsync("a.log", 4);
        Assert.Equal("A+a", Show(rig));
    }

    private static string Show(FileLogRig rig) => string.Join('|', rig.Bodies).Replace('\n', '+');

    private static string Lines(params string[] lines) =>
        string.Concat(lines.Select(line => $"2024-04-13T07:59:37.5Z {line}\n"));
}
