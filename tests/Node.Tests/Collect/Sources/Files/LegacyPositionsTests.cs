using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Files;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class LegacyPositionsTests
{
    [Theory]
    [InlineData("positions:\n  {0}: \"4\"\n  cursor-x: \"abc\"\n")]
    [InlineData("positions:\n    ? path: {0}\n      labels: '{{job=\"x\"}}'\n    : \"4\"\n")]
    public async Task A_file_goes_on_where_the_other_agent_was(string form)
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "one\ntwo\n");
        files.Write("p.yml", string.Format(null, form, files.PathOf("a.log")));
        files.Options = files.Options with { LegacyPositionsFile = files.PathOf("p.yml") };

        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal(["two"], files.Receiver.Texts);
    }

    [Fact]
    public async Task A_file_that_the_other_agent_knew_by_a_relative_path_goes_on()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "one\ntwo\n");
        var path = Path.GetRelativePath(Environment.CurrentDirectory, files.PathOf("a.log"));
        files.Write("p.yml", $"positions:\n  {path}: \"4\"\n");
        files.Options = files.Options with { LegacyPositionsFile = files.PathOf("p.yml") };

        await files.StartAsync([FileSourceFixture.Target(path)]);
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal(["two"], files.Receiver.Texts);
    }

    [Fact]
    public async Task A_damaged_file_does_what_the_option_says()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "one\n");
        files.Write("p.yml", $"positions:\n  {files.PathOf("a.log")}: \"x\"\n");
        files.Options = files.Options with
        {
            LegacyPositionsFile = files.PathOf("p.yml"), OnPositionsFileError = PositionsFileError.RestartFromEnd,
        };
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 4);

        files.Write("a.log", "two\n");
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal(["two"], files.Receiver.Texts);
    }

    [Fact]
    public void Long_keys_and_labels_have_lines_of_their_own()
    {
        var container = new string('a', 64);
        var pod = $"/var/log/pods/{new string('p', 120)}/0.log";
        var read = new LegacyPositions();

        read.Parse($$"""
            positions:
              ? {{pod}}
              : "12"
              ? path: cursor-{{container}}
                labels: '{__address__="172.17.0.2:80", __meta_docker_container_id="{{container}}",
                  note: "a: 7", __meta_docker_container_name="/web"}'
              : "1797641358"
              /var/log/a.log: "4"
            """.Split('\n'));

        Assert.Null(read.Damage);
        Assert.Equal((12, 4), (read.Find(pod), read.Find("/var/log/a.log")));
        Assert.Equal("1797641358", read.FindCursor($"cursor-{container}"));
        Assert.Equal(3, read.Count);
    }

    [Fact]
    public void Random_text_is_damage_at_the_worst()
    {
        Fuzz.Run(2000, random =>
        {
            var text = new string(random.GetItems("?: /a'\"\n9{}-#".AsSpan(), random.Next(60)));
            new LegacyPositions().Parse(text.Split('\n'));
        });
    }
}
