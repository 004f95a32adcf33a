<?xml version="1.0" encoding="UTF-8"?>
<!-- Liquibase finds both schemas in its jars, and downloads nothing. -->
<databaseChangeLog
    xmlns="http://www.liquibase.org/xml/ns/dbchangelog"
    xmlns:neo4j="http://www.liquibase.org/xml/ns/dbchangelog-ext"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="
        http://www.liquibase.org/xml/ns/dbchangelog
        http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-latest.xsd
        http://www.liquibase.org/xml/ns/dbchangelog-ext
        http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-ext.xsd">

  <changeSet id="schema" author="kotoba">
    <neo4j:cypher>CREATE CONSTRAINT person_name FOR (p:Person) REQUIRE p.name IS UNIQUE</neo4j:cypher>
  </changeSet>

  <changeSet id="people" author="kotoba" context="sample" labels="people">
    <loadData file="people.csv" tableName="Human">
      <column name="name" type="string"/>
      <column name="born" type="numeric"/>
      <column name="city" type="string"/>
    </loadData>
    <neo4j:insert labelName="Human">
      <column name="name" value="Ada"/>
      <column name="title" value="Countess"/>
    </neo4j:insert>
    <neo4j:cypher>
      MATCH (a:Human {title: 'Countess'}), (c:Human {name: 'Charles'}) CREATE (c)-[:MET {year: 1833}]->(a)
    </neo4j:cypher>
  </changeSet>

  <changeSet id="merge" author="kotoba">
    <preConditions>
      <neo4j:version matches="5"/>
      <neo4j:cypherCheck expectedResult="2">MATCH (h:Human {name: 'Ada'}) RETURN count(h)</neo4j:cypherCheck>
    </preConditions>
    <neo4j:mergeNodes fragment="(h:Human {name: 'Ada'})" outputVariable="h">
      <neo4j:propertyPolicy nameMatcher=".*" mergeStrategy="KEEP_FIRST"/>
    </neo4j:mergeNodes>
  </changeSet>

  <changeSet id="reshape" author="kotoba">
    <neo4j:invertDirection type="MET"/>
    <neo4j:extractProperty property="city" fromNodes="(p:Human)" nodesNamed="p">
      <neo4j:toNodes withLabel="City" withProperty="name" merge="true">
        <neo4j:linkedFromSource withType="LIVES_IN" withDirection="OUTGOING" merge="true"/>
      </neo4j:toNodes>
    </neo4j:extractProperty>
  </changeSet>

  <changeSet id="rename" author="kotoba">
    <neo4j:renameLabel from="Human" to="Person"/>
    <neo4j:renameType from="MET" to="KNOWS"/>
    <neo4j:renameProperty from="year" to="since" entityType="RELATIONSHIP"/>
  </changeSet>

  <changeSet id="release" author="kotoba">
    <tagDatabase tag="first"/>
  </changeSet>

  <changeSet id="machine" author="kotoba">
    <neo4j:cypher>CREATE (:Machine {name: 'Analytical Engine'})</neo4j:cypher>
    <rollback>MATCH (m:Machine) DELETE m</rollback>
  </changeSet>
</databaseChangeLog>
