using Weir.Routing.Configuration.Promtail;

namespace Weir.Routing.Tests.Configuration.Promtail;

public sealed class PromtailFlagsTests
{
    private const string Text = """
        # password: old
        server: {http_listen_port: 9080}
        positions: {filename: /run/p.yaml}
        clients:
          - url: http://user:hunter2@loki/loki/api/v1/push?key=hunter2
            basic_auth: {username: u, password: hunter2}
            headers: {X-Key: [hunter2]}
        scrape_configs:
          - job_name: j
            journal: {}
        """;

    [Fact]
    public void The_command_line_goes_before_the_file()
    {
        var flags = new PromtailFlags(new Dictionary<string, string>
        {
            ["server.http-listen-port"] = "1", ["server.http-listen-address"] = "127.0.0.1",
            ["positions.file"] = "/tmp/q.yaml",
        });

        var (own, flagged) = (Converting.File(Text).Result!, Converting.File(Text, flags: flags).Result!);

        Assert.Equal((":9080", "/run/p.yaml"), (own.ListenAddress, own.PositionsFile));
        Assert.Equal(("127.0.0.1:1", "/tmp/q.yaml"), (flagged.ListenAddress, flagged.PositionsFile));
        Assert.Contains("file = \"/tmp/q.yaml\"", flagged.AlloyText, StringComparison.Ordinal);
    }

    [Fact]
    public void The_server_can_be_turned_off()
    {
        var flags = new PromtailFlags(new Dictionary<string, string> { ["server.disable"] = "true" });

        Assert.Equal("", Converting.File(Text, flags: flags).Result!.ListenAddress);
    }

    [Fact]
    public void A_file_is_shown_without_its_secrets()
    {
        var shown = Converting.File(Text).Result!.Masked;

        Assert.Equal(
            """
            server:
              http_listen_port: 9080
            positions:
              filename: /run/p.yaml
            clients:
              -
                url: http://<secret>@loki/loki/api/v1/push?key=<secret>
                basic_auth:
                  username: u
                  password: <secret>
                headers:
                  X-Key:
                    - <secret>
            scrape_configs:
              -
                job_name: j
                journal:

            """, shown);
    }
}
