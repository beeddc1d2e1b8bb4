// Makes log records, spans and counts with the OpenTelemetry SDK, sends them over OTLP, and ends.
//   node send.js grpc|proto|json PORT NAME COUNT
// Prints the id of the last trace.
const { context, trace } = require('@opentelemetry/api');
const { resourceFromAttributes } = require('@opentelemetry/resources');
const { BatchLogRecordProcessor, LoggerProvider } = require('@opentelemetry/sdk-logs');
const { MeterProvider, PeriodicExportingMetricReader } = require('@opentelemetry/sdk-metrics');
const { BatchSpanProcessor, NodeTracerProvider } = require('@opentelemetry/sdk-trace-node');

const [protocol, port, name, count] = process.argv.slice(2);
const packageOf = signal => `@opentelemetry/exporter-${signal}-otlp-${protocol === 'json' ? 'http' : protocol}`;
const urlOf = path => `http://127.0.0.1:${port}${protocol === 'grpc' ? '' : path}`;
const { OTLPLogExporter } = require(packageOf('logs'));
const { OTLPMetricExporter } = require(packageOf('metrics'));
const { OTLPTraceExporter } = require(packageOf('trace'));

const resource = resourceFromAttributes({ 'service.name': name, 'service.instance.id': 'js' });
const logs = new LoggerProvider({
  resource,
  processors: [new BatchLogRecordProcessor({ exporter: new OTLPLogExporter({ url: urlOf('/v1/logs') }) })],
});
const traces = new NodeTracerProvider({
  resource,
  spanProcessors: [new BatchSpanProcessor(new OTLPTraceExporter({ url: urlOf('/v1/traces') }))],
});
const metrics = new MeterProvider({
  resource,
  readers: [new PeriodicExportingMetricReader({ exporter: new OTLPMetricExporter({ url: urlOf('/v1/metrics') }) })],
});

const logger = logs.getLogger('test');
const tracer = traces.getTracer('test');
const counter = metrics.getMeter('test').createCounter('numbered');
let last;
for (let i = 0; i < Number(count); i++) {
  const span = tracer.startSpan(`${name} ${i}`);
  logger.emit({
    body: `${name} ${i}`, severityNumber: 9, severityText: 'INFO', context: trace.setSpan(context.active(), span),
  });
  counter.add(1);
  last = span.spanContext().traceId;
  span.end();
}

// Each sends what it still has.
Promise.all([logs.shutdown(), traces.shutdown(), metrics.shutdown()]).then(() => console.log(last));
