namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>The groups and examples that help shows. A command without an entry is listed in the last group.</summary>
internal static class CommandGuide
{
    /// <summary>The command groups of the help text, with their examples. A command is listed in the group that has its
    /// examples, in their order.</summary>
    public static readonly (string Title, string[] Examples)[] Groups =
    [
        ("Run a node",
        [
            "weir run",
            "weir run config.alloy --storage.path /var/lib/weir",
            "weir run config.alloy --dry-run",
            "weir reload",
            "weir health --addr 127.0.0.1:12345",
            "weir drain web-1",
        ]),
        ("Check a configuration",
        [
            "weir validate config.alloy",
            "weir test config.test.yaml",
            "weir fmt --write config.alloy",
        ]),
        ("Explore logs",
        [
            "weir logs timeout service=api --since 15m",
            "weir logs '\"connection refused\"' --context 3",
            "weir tail service=api -health",
            "weir errors",
            "weir errors service=api --since 7d",
            "weir patterns --since 6h",
            "weir patterns --file /var/log/syslog",
        ]),
        ("Monitor and troubleshoot",
        [
            "weir status",
            "weir status --check error",
            "weir services",
            "weir services api",
            "weir services shop --check --wait 60s",
            "weir alerts",
            "weir alerts rules",
            "weir alerts try rules.yaml --since 7d",
            "weir alerts test",
            "weir alerts silence node=web-3 --for 2h",
            "weir alerts unsilence 5c1f0e9a",
            "weir top",
            "weir doctor",
            "weir ledger --since 24h --by tenant",
            "weir series --by job",
            "weir series --drop 'container_tasks.*'",
            "weir audit app=shop --since 6h",
            "weir support --output bundle.tar.gz",
        ]),
        ("Manage delivery",
        [
            "weir lanes --watch",
            "weir lanes pause 5c1f0e9a7b3d2468",
            "weir lanes resume 5c1f0e9a7b3d2468",
            "weir lanes retry 5c1f0e9a7b3d2468",
            "weir lanes accept 5c1f0e9a7b3d2468",
            "weir lanes move 5c1f0e9a7b3d2468 eu --all-tenants",
            "weir lanes move 5c1f0e9a7b3d2468 --tenant shop",
            "weir lanes discard 5c1f0e9a7b3d2468",
            "weir tenants",
            "weir deadletters --node web-1",
            "weir deadletters show 17",
            "weir deadletters resend --all",
            "weir deadletters discard 17 18",
        ]),
        ("Manage a fleet",
        [
            "weir cluster create writer.alloy",
            "weir cluster join token.txt host.alloy",
            "weir cluster token --name shop-hosts --tenant shop --expires 72h",
            "weir cluster tokens",
            "weir cluster tokens revoke shop-hosts",
            "weir cluster prepare ./tokens --address logs.example.com",
            "weir cluster prepare-secrets writer-tokens host-token --address writer-0.writer",
            "weir cluster hosts",
            "weir cluster revoke web-1",
            "weir cluster forget web-1",
            "weir cluster limit shop 4MiB --burst 8MiB",
            "weir cluster history",
            "weir cluster rotate",
            "weir cluster rotate --finish",
            "weir cluster leave",
            "weir nodes",
            "weir nodes web-1",
            "weir shards",
            "weir shards rebalance",
        ]),
        ("Configure a fleet",
        [
            "weir config plan configs/",
            "weir config plan new.alloy --strict --json",
            "weir config apply configs/",
            "weir config status",
            "weir config history",
            "weir config rollback",
            "weir serve-config ./fleet --rollout.nodes 5",
            "weir rollout --watch",
            "weir rollout forget web-1",
            "weir sign-config default.alloy --key-file signing.pem",
        ]),
        ("Migrate from Promtail or Alloy",
        [
            "weir convert promtail.yaml --from promtail --output config.alloy",
            "weir shadow promtail.yaml --for 10m",
            "weir takeover promtail",
            "weir giveback promtail",
            "weir positions --storage.path /var/lib/weir",
        ]),
        ("Other commands",
        [
            "weir completion bash",
            "weir help lanes pause",
            "weir version",
        ]),
    ];

    /// <summary>Returns the examples of a command and of its subcommands.</summary>
    public static string[] GetExamples(CommandPath command) =>
    [
        .. Groups.SelectMany(group => group.Examples)
            .Where(example => $"{example} ".StartsWith($"weir{command.Line} ", StringComparison.Ordinal)),
    ];

    /// <summary>Returns where a top-level command is listed: an index into <see cref="Groups"/>, and its rank there.
    /// </summary>
    public static (int Group, int Rank) GetPlace(string name)
    {
        for (var group = 0; group < Groups.Length; group++)
        {
            var rank = Array.FindIndex(Groups[group].Examples, example => example.Split(' ')[1] == name);
            if (rank >= 0) return (group, rank);
        }

        return (Groups.Length - 1, int.MaxValue);
    }
}
