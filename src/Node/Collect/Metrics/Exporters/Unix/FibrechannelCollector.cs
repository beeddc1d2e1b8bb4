using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Ports of Fibre Channel adapters, from <c>/sys/class/fc_host</c>.</summary>
internal sealed class FibrechannelCollector(HostPaths host) : ICollector
{
    private const double NotCounted = ulong.MaxValue; // marks a counter that the firmware lacks

    private static readonly FileValue[] Counters =
    [
        Create("dumped_frames", "dumped_frames", "Number of dumped frames"),
        Create("error_frames", "error_frames", "Number of errors in frames"),
        Create("invalid_crc_count", "invalid_crc", "Invalid Cyclic Redundancy Check count"),
        Create("rx_frames", "rx_frames", "Number of frames received"),
        Create("rx_words", "rx_words", "Number of words received by host port"),
        Create("tx_frames", "tx_frames", "Number of frames transmitted by host port"),
        Create("tx_words", "tx_words", "Number of words transmitted by host port"),
        Create("seconds_since_last_reset", "seconds_since_last_reset", "Number of seconds since last host port reset"),
        Create("invalid_tx_word_count", "invalid_tx_words", "Number of invalid words transmitted by host port"),
        Create("link_failure_count", "link_failure", "Number of times the host port link has failed"),
        Create("loss_of_sync_count", "loss_of_sync",
            "Number of failures on either bit or transmission word boundaries"),
        Create("loss_of_signal_count", "loss_of_signal", "Number of times signal has been lost"),
        Create("nos_count", "nos", "Number Not_Operational Primitive Sequence received by host port"),
        Create("fcp_packet_aborts", "fcp_packet_aborts", "Number of aborted packets"),
    ];

    private static readonly Family Info = Family.Gauge(
        "node_fibrechannel_info", "Non-numeric data from /sys/class/fc_host/<host>, value is always 1.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var ports = HostFiles.List($"{host.Sys}/class/fc_host");
        foreach (var port in ports)
        {
            var folder = $"{host.Sys}/class/fc_host/{port}";
            page.Add(Info, 1,
                ("fc_host", port), ("speed", Read("speed")), ("port_state", Read("port_state")),
                ("port_type", Read("port_type")), ("port_id", ReadId("port_id")), ("port_name", ReadId("port_name")),
                ("fabric_name", ReadId("fabric_name")), ("symbolic_name", Read("symbolic_name")),
                ("supported_classes", Read("supported_classes")), ("supported_speeds", Read("supported_speeds")),
                ("dev_loss_tmo", Read("dev_loss_tmo")));
            foreach (var counter in Counters)
            {
                if (files.TryReadNumber($"{folder}/statistics/{counter.File}", out var count) && count != NotCounted)
                    page.Add(counter.Family, count, ("fc_host", port));
            }

            string Read(string file) => files.TryReadText($"{folder}/{file}", out var text) ? text : "";
            string ReadId(string file) => Read(file) is ['0', 'x', .. var digits] ? digits : Read(file);
        }

        return ports.Count > 0;
    }

    private static FileValue Create(string file, string name, string help) =>
        new(file, Family.Counter($"node_fibrechannel_{name}_total", help));
}
