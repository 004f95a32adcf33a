<?xml version="1.0" encoding="UTF-8"?>
<migration xmlns="https://michael-simons.github.io/neo4j-migrations">
  <refactor type="rename.label">
    <parameters>
      <parameter name="from">Human</parameter>
      <parameter name="to">Person</parameter>
      <parameter name="batchSize">1</parameter>
    </parameters>
  </refactor>
  <refactor type="rename.type">
    <parameters>
      <parameter name="from">MET</parameter>
      <parameter name="to">KNOWS</parameter>
    </parameters>
  </refactor>
  <refactor type="rename.nodeProperty">
    <parameters>
      <parameter name="from">year</parameter>
      <parameter name="to">born</parameter>
    </parameters>
  </refactor>
</migration>
