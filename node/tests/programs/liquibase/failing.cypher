-- liquibase formatted cypher

-- changeset kotoba:duplicate
CREATE (:Person {name: 'Alan'});
CREATE (:Person {name: 'Ada'});
