using System.Text.RegularExpressions;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Logging;
using Weir.Support;
using YamlDotNet.Core;
using YamlDotNet.Serialization;

namespace Weir.Node.Tests.Deployment;

/// <summary>Nobody types a command into the fleets of compose and Kubernetes, so their files have to fit the program
/// and each other.</summary>
public sealed partial class FleetFilesTests
{
    [Theory]
    [InlineData("fleet", 5)]
    [InlineData("rabbitmq", 4)]
    [InlineData("tenants", 5)]
    public void The_program_takes_the_command_of_every_service(string stack, int count)
    {
        var services = Services(stack).Values.Where(service => service.Build is not null).ToList();

        Assert.Equal(count, services.Count);
        Assert.All(services, service => Assert.Empty(WeirCommand.Create().Parse(service.Command).Errors));
    }

    /// <summary>With containerd's image store, the second build can fail with "image already exists".</summary>
    [Fact]
    public void No_two_services_build_the_same_tag() => Assert.All(
        Directory.GetDirectories(Path.Combine(Repository.Root, "deploy", "compose")),
        folder => Assert.Distinct(Services(Path.GetFileName(folder)).Values
            .Where(service => service.Build is not null && service.Image.Length > 0).Select(service => service.Image)));

    [Theory]
    [InlineData("fleet")]
    [InlineData("tenants")]
    public void Tokens_name_the_writers_and_no_host_gets_the_key(string stack)
    {
        var services = Services(stack);
        var writers = services.Where(one => one.Key.StartsWith("writer-", StringComparison.Ordinal)).ToList();

        Assert.Equal(
            writers.Select(one => $"--address={one.Value.Environment["WEIR_CLUSTER_ADVERTISE_ADDR"]}"),
            services["tokens"].Command.Where(word => word.StartsWith("--address", StringComparison.Ordinal)));
        Assert.All(writers, one => Assert.Equal("writer", ((Dictionary<object, object>)one.Value.Build!)["target"]));
        Assert.Equal(
            writers.Select(one => one.Key).Prepend("tokens"),
            services.Keys.Where(name => services[name].Volumes.Exists(
                volume => volume.StartsWith("writer-tokens:", StringComparison.Ordinal))));
    }

    [Fact]
    public void The_program_takes_the_flags_of_the_manifests_and_listens_on_their_ports()
    {
        var writers = Read("deploy/kubernetes/fleet/writers.yaml");
        var hosts = Read("deploy/kubernetes/agents/agents.yaml") + Read("deploy/kubernetes/fleet/kustomization.yaml");
        var address = WriterAddress.Of(new Protocol.Cluster.StoredMembership { AdvertiseAddress = "writer" });

        Assert.All([writers, hosts], text =>
        {
            string[] flags = [.. Flag().Matches(text).Select(match => match.Groups[1].Value)];
            Assert.Contains("--cluster.token-file=/etc/weir-tokens/token", flags);
            Assert.Empty(WeirCommand.Create().Parse(["run", "config.alloy", .. flags]).Errors);
        });
        Assert.Contains($"{{name: hosts, containerPort: {address.Port}}}", writers, StringComparison.Ordinal);
        Assert.Contains($"{{name: actors, containerPort: {address.ActorPort}}}", writers, StringComparison.Ordinal);
        Assert.Contains($"EXPOSE {address.Port} {address.ActorPort}\n", Read("Dockerfile"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("README.md")]
    [InlineData("docs/first-hour.md")]
    [InlineData("docs/systemd.md")]
    [InlineData("docs/coming-from/promtail.md")]
    [InlineData("deploy/kubernetes/README.md")]
    [InlineData("deploy/kubernetes/agents/kustomization.yaml")]
    [InlineData("deploy/kubernetes/fleet/kustomization.yaml")]
    [InlineData("deploy/kubernetes/rabbitmq/kustomization.yaml")]
    public void Packages_and_images_are_named_with_this_version(string path)
    {
        var named = Version().Matches(Read(path)).Select(match => match.Groups[1].Value).Distinct();

        Assert.Equal([NodeVersion.Number], named);
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root, path));

    private static Dictionary<string, Service> Services(string stack) =>
        new DeserializerBuilder().WithCaseInsensitivePropertyMatching().IgnoreUnmatchedProperties().Build()
            .Deserialize<ComposeFile>(new Parser(new StringReader(Merged($"deploy/compose/{stack}/compose.yaml"))))
            .Services;

    /// <summary>The file with each <c>&lt;&lt;</c> and alias written out.</summary>
    private static string Merged(string path) => new SerializerBuilder().DisableAliases().Build().Serialize(
        new Deserializer().Deserialize(new MergingParser(new Parser(new StringReader(Read(path))))));

    private sealed class ComposeFile
    {
        public Dictionary<string, Service> Services { get; set; } = [];
    }

    private sealed class Service
    {
        public object? Build { get; set; }
        public string Image { get; set; } = "";
        public List<string> Command { get; set; } = [];
        public List<string> Volumes { get; set; } = [];
        public Dictionary<string, string> Environment { get; set; } = [];
    }

    [GeneratedRegex(@"(?:- |value: )(--\S+)")]
    private static partial Regex Flag();

    [GeneratedRegex(@"(?:weir(?:-writer)?[_:]|newTag: )(\d+\.\d+\.\d+)")]
    private static partial Regex Version();
}
