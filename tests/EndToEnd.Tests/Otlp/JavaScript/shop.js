// A shop that has sold one thing. Its line on stdout, its span and the exemplar on its page of metrics name one trace.
//   node shop.js OTLP_PORT PAGE_PORT
const { createServer } = require('node:http');
const { OTLPMetricExporter } = require('@opentelemetry/exporter-metrics-otlp-proto');
const { OTLPTraceExporter } = require('@opentelemetry/exporter-trace-otlp-proto');
const { resourceFromAttributes } = require('@opentelemetry/resources');
const { MeterProvider, PeriodicExportingMetricReader } = require('@opentelemetry/sdk-metrics');
const { BatchSpanProcessor, NodeTracerProvider } = require('@opentelemetry/sdk-trace-node');

const [port, pagePort] = process.argv.slice(2);
const urlOf = path => `http://127.0.0.1:${port}${path}`;
const resource = resourceFromAttributes({ 'service.name': 'shop' });
const traces = new NodeTracerProvider({
  resource, spanProcessors: [new BatchSpanProcessor(new OTLPTraceExporter({ url: urlOf('/v1/traces') }))],
});
const metrics = new MeterProvider({
  resource,
  readers: [new PeriodicExportingMetricReader({ exporter: new OTLPMetricExporter({ url: urlOf('/v1/metrics') }) })],
});

const span = traces.getTracer('shop').startSpan('sell');
const trace = span.spanContext().traceId;
metrics.getMeter('shop').createCounter('sold').add(1);
console.log(JSON.stringify({ level: 'info', message: 'sold a lamp', trace_id: trace }));
span.end();

// The SDK keeps no exemplars of its own.
createServer((_, answer) => {
  answer.setHeader('Content-Type', 'application/openmetrics-text; version=1.0.0; charset=utf-8');
  answer.end(`# TYPE paid counter\npaid_total 1 # {trace_id="${trace}"} 1\n# EOF\n`);
}).listen(Number(pagePort), '127.0.0.1');
traces.forceFlush();
metrics.forceFlush();
