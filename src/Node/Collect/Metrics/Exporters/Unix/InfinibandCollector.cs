using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Ports of InfiniBand adapters, from <c>/sys/class/infiniband</c>.</summary>
internal sealed class InfinibandCollector(HostPaths host) : ICollector
{
    private const double BytesAGigabit = 1_000_000_000 / 8d;
    private const double Lanes = 4; // data counters are per lane, and a port has four

    private static readonly FileValue[] Counters =
    [
        Create("counters/excessive_buffer_overrun_errors", "excessive_buffer_overrun_errors"),
        Create("counters/link_downed", "link_downed"), Create("counters/link_error_recovery", "link_error_recovery"),
        Create("counters/local_link_integrity_errors", "local_link_integrity_errors"),
        Create("counters/multicast_rcv_packets", "multicast_packets_received"),
        Create("counters/multicast_xmit_packets", "multicast_packets_transmitted"),
        Create("counters/port_rcv_constraint_errors", "port_constraint_errors_received"),
        Create("counters/port_xmit_constraint_errors", "port_constraint_errors_transmitted"),
        Create("counters/port_rcv_data", "port_data_received_bytes", Lanes),
        Create("counters/port_xmit_data", "port_data_transmitted_bytes", Lanes),
        Create("counters/port_rcv_discards", "port_discards_received"),
        Create("counters/port_xmit_discards", "port_discards_transmitted"),
        Create("counters/port_rcv_errors", "port_errors_received"),
        Create("counters/port_rcv_packets", "port_packets_received"),
        Create("counters/port_xmit_packets", "port_packets_transmitted"),
        Create("counters/port_xmit_wait", "port_transmit_wait"),
        Create("counters/port_rcv_remote_physical_errors", "port_receive_remote_physical_errors"),
        Create("counters/port_rcv_switch_relay_errors", "port_receive_switch_relay_errors"),
        Create("counters/symbol_error", "symbol_error"), Create("counters/VL15_dropped", "vl15_dropped"),
        Create("counters/unicast_rcv_packets", "unicast_packets_received"),
        Create("counters/unicast_xmit_packets", "unicast_packets_transmitted"),
        Create("counters_ext/port_multicast_rcv_packets", "legacy_multicast_packets_received"),
        Create("counters_ext/port_multicast_xmit_packets", "legacy_multicast_packets_transmitted"),
        Create("counters_ext/port_rcv_data_64", "legacy_data_received_bytes", Lanes),
        Create("counters_ext/port_xmit_data_64", "legacy_data_transmitted_bytes", Lanes),
        Create("counters_ext/port_rcv_packets_64", "legacy_packets_received"),
        Create("counters_ext/port_xmit_packets_64", "legacy_packets_transmitted"),
        Create("counters_ext/port_unicast_rcv_packets", "legacy_unicast_packets_received"),
        Create("counters_ext/port_unicast_xmit_packets", "legacy_unicast_packets_transmitted"),
        Create("hw_counters/duplicate_request", "duplicate_requests_packets"),
        Create("hw_counters/implied_nak_seq_err", "implied_nak_seq_errors"),
        Create("hw_counters/local_ack_timeout_err", "local_ack_timeout_errors"),
        Create("hw_counters/np_cnp_sent", "np_cnp_packets_sent"),
        Create("hw_counters/np_ecn_marked_roce_packets", "np_ecn_marked_roce_packets_received"),
        Create("hw_counters/out_of_buffer", "out_of_buffer_drops"),
        Create("hw_counters/out_of_sequence", "out_of_sequence_packets_received"),
        Create("hw_counters/packet_seq_err", "packet_sequence_errors"),
        Create("hw_counters/req_cqe_error", "req_cqes_errors"),
        Create("hw_counters/req_cqe_flush_error", "req_cqes_flush_errors"),
        Create("hw_counters/req_remote_access_errors", "req_remote_access_errors"),
        Create("hw_counters/req_remote_invalid_request", "req_remote_invalid_request_errors"),
        Create("hw_counters/resp_cqe_error", "resp_cqes_errors"),
        Create("hw_counters/resp_cqe_flush_error", "resp_cqes_flush_errors"),
        Create("hw_counters/resp_local_length_error", "resp_local_length_errors"),
        Create("hw_counters/resp_remote_access_errors", "resp_remote_access_errors"),
        Create("hw_counters/rnr_nak_retry_err", "rnr_nak_retry_packets_received"),
        Create("hw_counters/roce_adp_retrans", "roce_adp_retransmits"),
        Create("hw_counters/roce_adp_retrans_to", "roce_adp_retransmits_timeout"),
        Create("hw_counters/roce_slow_restart", "roce_slow_restart_used"),
        Create("hw_counters/roce_slow_restart_cnps", "roce_slow_restart_cnps"),
        Create("hw_counters/roce_slow_restart_trans", "roce_slow_restart"),
        Create("hw_counters/rp_cnp_handled", "rp_cnp_packets_handled"),
        Create("hw_counters/rp_cnp_ignored", "rp_cnp_ignored_packets_received"),
        Create("hw_counters/rx_atomic_requests", "rx_atomic_requests"),
        Create("hw_counters/rx_dct_connect", "rx_dct_connect_requests"),
        Create("hw_counters/rx_read_requests", "rx_read_requests"),
        Create("hw_counters/rx_write_requests", "rx_write_requests"),
        Create("hw_counters/rx_icrc_encapsulated", "rx_icrc_encapsulated_errors"),
    ];

    private static readonly Family Info = Family.Gauge(
        "node_infiniband_info", "Non-numeric data from /sys/class/infiniband/<device>, value is always 1.");

    private static readonly Family State = Family.Gauge(
        "node_infiniband_state_id",
        "State of the InfiniBand port (0: no change, 1: down, 2: init, 3: armed, 4: active, 5: act defer)");

    private static readonly Family PhysicalState = Family.Gauge(
        "node_infiniband_physical_state_id",
        "Physical state of the InfiniBand port (0: no change, 1: sleep, 2: polling, 3: disable, 4: shift, 5: link up, "
        + "6: link error recover, 7: phytest)");

    private static readonly Family Rate = Family.Gauge(
        "node_infiniband_rate_bytes_per_second", "Maximum signal transfer rate");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var devices = HostFiles.List($"{host.Sys}/class/infiniband");
        foreach (var device in devices)
        {
            var folder = $"{host.Sys}/class/infiniband/{device}";
            files.TryReadText($"{folder}/board_id", out var board);
            files.TryReadText($"{folder}/fw_ver", out var firmware);
            files.TryReadText($"{folder}/hca_type", out var type);
            page.Add(Info, 1,
                ("device", device), ("board_id", board ?? ""), ("firmware_version", firmware ?? ""),
                ("hca_type", type ?? ""));
            foreach (var port in HostFiles.List($"{folder}/ports"))
                AddPort($"{folder}/ports/{port}", device, port, files, page);
        }

        return devices.Count > 0;
    }

    private static void AddPort(string folder, string device, string port, HostFiles files, FamilyPage page)
    {
        ReadOnlySpan<(string, string)> labels = [("device", device), ("port", port)];
        // The values look like "4: ACTIVE" and "40 Gb/sec (4X QDR)".
        if (files.TryRead($"{folder}/state", out var text))
            page.Add(State, TextFields.Parse(new TextFields(text).TakeUntil((byte)':')), labels);
        if (files.TryRead($"{folder}/phys_state", out text))
            page.Add(PhysicalState, TextFields.Parse(new TextFields(text).TakeUntil((byte)':')), labels);
        if (files.TryRead($"{folder}/rate", out text))
            page.Add(Rate, new TextFields(text).TakeNumber() * BytesAGigabit, labels);
        FileValue.AddAll(Counters, folder, files, page, labels);
    }

    private static FileValue Create(string file, string name, double scale = 1) => new(
        file, Family.Counter($"node_infiniband_{name}_total", $"What the port counts as {Path.GetFileName(file)}."),
        scale);
}
