namespace Weir.EndToEnd.Tests.Support;

/// <summary>One RabbitMQ node for the tests that neither stop nor configure theirs. A start takes seconds of CPU
/// time.</summary>
internal static class SharedBroker
{
    private static readonly Lazy<Task<RabbitMqServer>> Server = new(() => RabbitMqServer.StartAsync());

    private static int _count;

    /// <returns>The URL of an empty virtual host that no other test uses.</returns>
    public static async Task<string> AddVirtualHostAsync()
    {
        var server = await Server.Value;
        var name = $"test{Interlocked.Increment(ref _count)}";
        await server.ControlAsync("add_vhost", name);
        await server.ControlAsync("set_permissions", "--vhost", name, "guest", ".*", ".*", ".*");
        return $"{server.Url}/{name}";
    }

    /// <summary>After the last test.</summary>
    public static async Task StopAsync()
    {
        if (Server.IsValueCreated && Server.Value.IsCompletedSuccessfully) await (await Server.Value).DisposeAsync();
    }
}
