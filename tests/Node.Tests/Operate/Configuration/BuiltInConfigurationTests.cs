using Weir.Node.Operate.Configuration;

namespace Weir.Node.Tests.Operate.Configuration;

public sealed class BuiltInConfigurationTests
{
    [Theory]
    [InlineData(null, false, false)]
    [InlineData("", false, false)]
    [InlineData(null, true, true)]
    [InlineData("tcp://docker.example.com:2375", false, true)]
    public void The_start_up_message_names_containers_only_if_they_are_collected(
        string? dockerHost, bool hasSocket, bool expected)
    {
        string? Read(string name) => name == "DOCKER_HOST" ? dockerHost : null;

        var message = BuiltInConfiguration.Describe(Read, _ => hasSocket);
        var text = BuiltInConfiguration.Compose(Read, _ => hasSocket, store: null, token: null);

        Assert.Equal(expected, message.Contains("container", StringComparison.Ordinal));
        Assert.Equal(expected, text.Contains("loki.source.docker", StringComparison.Ordinal));
        Assert.Equal(expected, text.Contains("keep_empty_lines = true", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("c0ffee", null, true, true)]
    [InlineData("c0ffee", null, false, false)]
    [InlineData("c0ffee", "tcp://docker.example.com:2375", true, false)]
    [InlineData("", null, true, false)]
    public void The_own_log_is_collected_either_from_the_container_or_directly(
        string container, string? dockerHost, bool hasSocket, bool isFromContainer)
    {
        var text = BuiltInConfiguration.Compose(
            name => name == "DOCKER_HOST" ? dockerHost : null, _ => hasSocket, null, null, ownContainer: container);

        Assert.Equal(isFromContainer, text.Contains("__meta_weir_own_container", StringComparison.Ordinal));
        Assert.DoesNotContain("c0ffee", text, StringComparison.Ordinal);
        Assert.Equal(!isFromContainer, text.Contains("write_to", StringComparison.Ordinal));
    }
}
